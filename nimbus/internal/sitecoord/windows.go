// SPDX-License-Identifier: Apache-2.0

// Preparing a new multi-site topology for its time windows.

package sitecoord

import (
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/topology"
)

// planWindows stores this site's detours in the record and in the conf, from which its workers read them. In the home, it also warns the
// submitter of the windows whose results a delay can change.
func planWindows(s *model.MultiSite, c *model.Code) {
	s.Windows.Detours = s.PlanDetours(s.Here)
	topology.SetDetours(c.Conf, s.Windows.Detours)
	if s.Home != s.Here {
		return
	}
	for _, d := range s.Disorders() {
		warnings, _ := c.Conf[config.GustStateWarnings].([]any)
		c.Conf[config.GustStateWarnings] = append(warnings, d.What()+": "+d.Why+"; "+d.Advice)
	}
}
