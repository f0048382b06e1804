// SPDX-License-Identifier: Apache-2.0

// The warning about sites in which an ack depends on a single disk.

package sitecoord

import (
	"context"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// AckWarning tells the submitter of a multi-site topology which of its sites are known to have no standby gateway, or returns "". A
// dataflow keeps nothing in the gateways.
func (co *Coordinator) AckWarning(ctx context.Context, t *model.Topology) string {
	if t.MultiSite == nil || t.MultiSite.Plan.Dataflow || len(t.MultiSite.Plan.Placement.Members) < 2 {
		return ""
	}
	report, _ := co.Sites.Report(ctx) // Without it, the conf still describes this site.
	var alone []string
	for _, site := range t.MultiSite.Plan.Placement.Members {
		terms, known := report.Terms[site]
		single := known && !terms.Mirrors
		if site == t.MultiSite.Here {
			single = max(len(report.Gateways), len(co.cfg.Conf.Strings(config.GustGatewayHosts))) < 2
		}
		if single && t.MultiSite.Plan.Placement.Runs(site) {
			alone = append(alone, site)
		}
	}
	if alone == nil {
		return ""
	}
	return fmt.Sprintf("there is no standby gateway in %.150s, so a tuple that leaves such a site is acked when one disk has it, "+
		"and is lost with that disk until it is delivered; see %s", strings.Join(alone, ", "), config.GustGatewayHosts)
}
