// SPDX-License-Identifier: Apache-2.0

package topology_test

// Tests of the checks of a component's own conf.

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestComponentConfsAreChecked(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		conf             string
		refused, ifStorm bool
		warning          string
	}{
		{conf: `{"gust.state.ttl.secs": 60, "my.key": "x"}`},
		{conf: `{"gust.state.ttl.secs": "1h"}`, refused: true, ifStorm: true},
		{conf: `{"gust.state.ttl.sec": 60}`, warning: "component b: unknown key gust.state.ttl.sec: did you mean gust.state.ttl.secs?"},
		{conf: `{"topology.tick.tuple.freq.secs": "5"}`, ifStorm: true, warning: "TOPOLOGY_TICK_TUPLE_FREQ_SECS"},
	} {
		user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"b": {Common: &storm.ComponentCommon{JSONConf: &c.conf}}}}
		for stormKeys, want := range map[bool]bool{false: c.refused, true: c.ifStorm} {
			if err := topology.CheckComponentConfs(user, stormKeys); (err != nil) != want {
				t.Errorf("%s, with Storm's keys %v: %v", c.conf, stormKeys, err)
			}
		}
		got := topology.ComponentWarnings(user)
		if !strings.Contains(fmt.Sprint(got), c.warning) || (c.warning == "") != (got == nil) {
			t.Errorf("%s: warnings %q", c.conf, got)
		}
	}
}
