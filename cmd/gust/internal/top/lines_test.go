// SPDX-License-Identifier: Apache-2.0

package top

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestUnknownFiguresAreNotZero(t *testing.T) {
	t.Parallel()
	rates := monitor.Rates{Emitted: 5, Unknown: monitor.UnknownRates{Latency: true, Capacity: true}}
	var out strings.Builder
	err := PrintTopology(&out, &monitor.Flow{
		Time: 1, Rates: rates,
		Components: []monitor.Component{{ID: "words", Kind: monitor.Spout, Executors: 1, Rates: rates}},
		Edges:      []monitor.Edge{{Grouping: "shuffle", Silent: true}},
	})
	for _, want := range []string{"complete latency unknown", "words spout 1 5 0 0 - -", "shuffle - -"} {
		if err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("no %q, %v:\n%s", want, err, out.String())
		}
	}
}

func TestRegionalComponentsAreMarked(t *testing.T) {
	t.Parallel()
	for regional, want := range map[bool]string{true: "in eu, us; regional", false: "in eu, us"} {
		table := componentTable([]monitor.Component{{ID: "parse", Sites: []string{"eu", "us"}, Regional: regional}})
		if got := strings.TrimSpace(strings.Join(table, "\n")); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want the note %q", got, want)
		}
	}
}

func TestAKilledTopologyShowsItsEndInPlaceOfItsUptime(t *testing.T) {
	t.Parallel()
	got := topologyLines(&monitor.Topology{Name: "t", ID: "t-1", Status: "KILLED", Uptime: 3600, EndsAt: 1e12})[0]
	if want := "t (t-1): KILLED, ends at " + termtext.Time(1e12) + ", 0 workers, 0 executors"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
