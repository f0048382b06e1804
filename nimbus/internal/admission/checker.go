// SPDX-License-Identifier: Apache-2.0

// The Checker: its settings and its collaborators.

package admission

import (
	"context"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// Checker checks requests against the settings of one Nimbus. It is safe for concurrent use.
type Checker struct {
	// Conf is Nimbus's whole conf, and Version is the Storm release that Nimbus reports.
	Conf    config.Conf
	Version string
	// NoHome is set if Nimbus has no Storm home. It then leaves it to the supervisors whether they have Storm 2.
	NoHome  bool
	Plugins Plugins
}

// Plugins is what this package needs from package plugins.
type Plugins interface {
	MapsRacks() bool
	Validate(ctx context.Context, name string, conf config.Conf, topo *storm.StormTopology) (config.Conf, *storm.StormTopology, error)
	Validates() bool
}
