// SPDX-License-Identifier: Apache-2.0

// Tests of the description of a move to another release of Storm.

package rollout

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestAMoveNamesTheReleasesAndNotTheirDefaults(t *testing.T) {
	t.Parallel()
	on := func(version string, conf config.Conf) *model.Topology {
		return &model.Topology{Code: &model.Code{Conf: conf, User: &storm.StormTopology{StormVersion: &version}}}
	}
	lines, oldConf, newConf := releaseChange(
		on("2.8.3", config.Conf{config.TopologyDebug: false}),
		on("3.2.0", config.Conf{config.TopologyDebug: true, config.TopologyStatsEwmaEnable: false}),
	)
	lines = append(lines, confChanges(oldConf, newConf)...)
	if want := []string{"Storm: 2.8.3 -> 3.2.0", "topology.debug: false -> true"}; !slices.Equal(lines, want) {
		t.Errorf("the changes are %q, want %q", lines, want)
	}
}
