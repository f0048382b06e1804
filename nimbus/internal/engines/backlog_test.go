// SPDX-License-Identifier: Apache-2.0

// This file tests the warning of the windows that can drop a part of the spouts' first backlog.

package engines

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// windowWith returns a windowed bolt whose kind follows from its conf, because its object cannot be parsed.
func windowWith(key string) *storm.Bolt {
	return &storm.Bolt{
		BoltObject: &storm.ComponentObject{SerializedJava: []byte("org.apache.storm.topology.WindowedBoltExecutor")},
		Common:     &storm.ComponentCommon{JSONConf: new(`{"` + key + `": 1000}`)},
	}
}

func TestAVersionWithABacklogWarnsOfAnEventTimeWindowWithoutTheFastPath(t *testing.T) {
	t.Parallel()
	user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{
		"totals": windowWith(config.TopologyBoltsTupleTimestampMaxLagMs),
		"recent": windowWith(config.TopologyBoltsWindowLengthDurationMs),
	}}
	totalsIn := func(site string) *model.MultiSite {
		s := &model.MultiSite{Here: "hq"}
		s.Plan.Placement.Sites = map[string][]string{"totals": {site}}
		return s
	}
	const warning = `; the window "totals" can drop a part of the backlog that the spouts read first, without counting it: `
	old := []any{"node7 has Java 11"}
	for name, c := range map[string]struct {
		backlog, fast bool
		obstacles     []any
		sites         *model.MultiSite
		why           string
	}{
		"no backlog":                 {},
		"the fast path":              {backlog: true, fast: true},
		"it is off":                  {backlog: true, why: "the fast path is off"},
		"it is off in a member":      {backlog: true, sites: totalsIn("us"), why: "the fast path is off"},
		"an obstacle":                {backlog: true, fast: true, obstacles: old, why: "node7 has Java 11"},
		"an obstacle in its site":    {backlog: true, fast: true, obstacles: old, sites: totalsIn("hq"), why: "node7 has Java 11"},
		"an obstacle somewhere else": {backlog: true, fast: true, obstacles: old, sites: totalsIn("us")},
	} {
		conf := config.Conf{
			config.GustWindowBacklog: c.backlog, config.GustWorkerJavaFast: c.fast,
			config.GustWorkerJavaFastObstacles: c.obstacles, config.GustStateWarnings: []any{"earlier"},
		}
		all := withBacklogWarning(&model.Code{Conf: conf, User: user}, c.sites).Conf.Strings(config.GustStateWarnings)
		want := "earlier"
		count := 1
		if c.why != "" {
			want += warning + c.why
			count++
		}
		if len(all) != count || !strings.HasPrefix(strings.Join(all, "; "), want) {
			t.Errorf("%s: got %q, want %q", name, all, want)
		}
	}
}
