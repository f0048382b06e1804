// SPDX-License-Identifier: Apache-2.0

// "go test -rewrite" regenerates testdata/looks.txt.

package problems_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestAWorkerThatWaitsForItsDependenciesIsNotCalledDead(t *testing.T) {
	t.Parallel()
	worker := problems.Worker{Supervisor: "s", Host: "h", Port: 1, Placed: time.Unix(10, 0), Silence: 90 * time.Second, Dead: true, Preparing: true}
	topology := problems.Topology{Flow: &monitor.Flow{ID: "t"}, Workers: []problems.Worker{worker}}
	list := new(problems.Watch).Poll(&problems.Site{Now: time.Unix(100, 0), Topologies: []problems.Topology{topology}})
	if len(list) != 1 || list[0].Kind != "installing" || list[0].Severity != monitor.Notice {
		t.Errorf("%+v", list)
	}
}

// TestLooks passes a Site, given as JSON, to one Watch at each "look at=SECONDS". All times are on the first
// day of 1970.
func TestLooks(t *testing.T) {
	t.Parallel()
	var w problems.Watch
	datadriven.RunTest(t, "testdata/looks.txt", func(t *testing.T, d *datadriven.TestData) string {
		t.Helper()
		var site problems.Site
		var at int64
		d.ScanArgs(t, "at", &at)
		decoder := json.NewDecoder(strings.NewReader(d.Input))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&site); err != nil {
			t.Fatal(err)
		}
		site.Now = time.Unix(at, 0)
		var out strings.Builder
		for _, p := range w.Poll(&site) {
			fmt.Fprintf(&out, "%s %s since %d: %s\n  why: %s\n  do: %s\n", p.Severity, p.Key, p.Since/1000, p.What, p.Why, p.Advice)
		}
		return out.String()
	})
}

func TestOneTopologyDoesNotFillTheList(t *testing.T) {
	t.Parallel()
	many := problems.Topology{Flow: &monitor.Flow{ID: "many"}}
	for port := range int32(500) {
		many.Workers = append(many.Workers, problems.Worker{Supervisor: "s", Port: port + 1, Lost: true})
	}
	other := problems.Topology{Flow: &monitor.Flow{ID: "other"}, Cramped: true}
	list := new(problems.Watch).Poll(&problems.Site{Now: time.Unix(1, 0), Topologies: []problems.Topology{many, other}})
	if len(list) != 51 || list[50].Topology != "other" {
		t.Errorf("%d problems, the last is %+v", len(list), list[len(list)-1])
	}
}

func TestAnOverloadedBoltIsOfferedMoreTasksOnlyIfTheyHelp(t *testing.T) {
	t.Parallel()
	global, shuffle := monitor.Edge{To: "b", Grouping: "global", Rate: 40}, monitor.Edge{To: "b", Grouping: "shuffle", Rate: 40}
	for _, c := range []struct {
		edges []monitor.Edge
		tasks int
		want  string
	}{
		{[]monitor.Edge{global}, 1, "global grouping"},
		{[]monitor.Edge{global}, 4, "global grouping"},
		{[]monitor.Edge{{To: "b", Grouping: "shuffle", Rate: 1}, global}, 1, "global grouping"},
		{[]monitor.Edge{global, shuffle}, 1, "more tasks"},
		{[]monitor.Edge{{To: "other", Grouping: "global", Rate: 90}, shuffle}, 4, "more executors"},
		{[]monitor.Edge{{To: "b", Grouping: "all"}}, 1, "all grouping"},
	} {
		bolt := monitor.Component{ID: "b", Kind: monitor.Bolt, Executors: 1, Tasks: c.tasks}
		bolt.Capacity, bolt.BackPressure = 1, true
		flow := &monitor.Flow{ID: "t", Edges: c.edges, Components: []monitor.Component{bolt}}
		list := new(problems.Watch).Poll(&problems.Site{Topologies: []problems.Topology{{Flow: flow}}})
		if len(list) != 1 || !strings.Contains(list[0].Advice, c.want) {
			t.Errorf("want %q for %+v: %+v", c.want, c.edges, list)
		}
	}
}

func TestStallsAndDeadlocksNameTheirCause(t *testing.T) {
	t.Parallel()
	line := []monitor.Edge{{From: "spout", To: "a"}, {From: "a", To: "b", CrossesSites: true}}
	back, full := monitor.Edge{From: "b", To: "a", CrossesSites: true}, []problems.Border{{Site: "us", Blocked: true}}
	for _, c := range []struct {
		edges   []monitor.Edge
		borders []problems.Border
		stalls  []problems.Stall
		want    string
	}{
		{line, nil, []problems.Stall{{Component: "spout"}}, "stalled/t/spout"},
		{line, nil, []problems.Stall{{Component: "spout"}, {Component: "a"}, {Component: "b"}}, "stalled/t/b"},
		{line, full, nil, "border-blocked/t/us"},
		{[]monitor.Edge{line[1], back}, full, nil, "border-deadlock/t/us"},
		{[]monitor.Edge{{From: "a", To: "b", CrossesSites: true, Rate: 5}, back}, full, nil, "border-blocked/t/us"},
	} {
		flow := &monitor.Flow{ID: "t", Edges: c.edges, Components: []monitor.Component{
			{ID: "spout", Kind: monitor.Spout}, {ID: "a", Sites: []string{"eu"}}, {ID: "b", Sites: []string{"us"}},
		}}
		list := new(problems.Watch).Poll(&problems.Site{Topologies: []problems.Topology{{Flow: flow, Borders: c.borders, Stalls: c.stalls}}})
		if len(list) != 1 || list[0].Key != c.want {
			t.Errorf("want only %s: %+v", c.want, list)
		}
	}
}
