// SPDX-License-Identifier: Apache-2.0

package problems_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

// stalledTopology has the symptoms of waiting commits.
func stalledTopology(name string) problems.Topology {
	bolt := monitor.Component{
		ID: "b", Kind: monitor.Bolt, Executors: 1, Tasks: 1,
		Capacity:     1,
		BackPressure: true,
	}
	flow := &monitor.Flow{ID: name + "-1", Name: name}
	flow.Components = []monitor.Component{{ID: "spout", Kind: monitor.Spout}, bolt}
	return problems.Topology{Flow: flow, Stalls: []problems.Stall{{Component: "spout"}}}
}

func TestOneProblemNamesWhatCommitsWaitFor(t *testing.T) {
	t.Parallel()
	sick := func(ailment problems.Ailment, from string) problems.Sick {
		return problems.Sick{Ailment: ailment, Supervisor: "s", Host: "h", From: from, Dir: "/data", HoldsUp: []string{"t"}}
	}
	for want, site := range map[string]problems.Site{
		"the disk of h hangs":   {Sick: []problems.Sick{sick(problems.StalledDisk, "")}},
		"the disk of h is slow": {Sick: []problems.Sick{sick(problems.SlowDisk, "")}},
		"h is cut off":          {Sick: []problems.Sick{sick(problems.CutOff, "")}},
		"h does not answer p":   {Sick: []problems.Sick{sick(problems.SilentLink, "p"), sick(problems.SlowLink, "q")}},
		"site us":               {SiteWaits: []problems.SiteWait{{Topology: "t", Site: "us", Wait: 6 * time.Second}}},
	} {
		site.Topologies = []problems.Topology{stalledTopology("t")}
		list := new(problems.Watch).Poll(&site)
		if len(list) != 1 || list[0].Kind != "commits-waiting" || list[0].Topology != "t-1" || !strings.Contains(list[0].What, want) {
			t.Errorf("want one problem with %q: %+v", want, list)
		}
	}
}

func TestAWaitHidesOnlyItsOwnSymptomsAndOnlyForAWhile(t *testing.T) {
	t.Parallel()
	var w problems.Watch
	site := problems.Site{Now: time.Unix(100, 0), Topologies: []problems.Topology{stalledTopology("t"), stalledTopology("other")}}
	expect := func(topology string, want int) {
		t.Helper()
		list := w.Poll(&site)
		got := 0
		for _, p := range list {
			if p.Name == topology {
				got++
			}
		}
		if got != want {
			t.Errorf("%q has %d problems, want %d: %+v", topology, got, want, list)
		}
	}
	site.Sick = []problems.Sick{{Supervisor: "s", Host: "h", Aside: true, HoldsUp: []string{"t"}}}
	expect("t", 1)
	expect("other", 2)
	expect("", 0)
	site.Sick[0].HoldsUp = nil // The host has been replaced.
	expect("t", 0)
	expect("", 1)
	site.Now = site.Now.Add(2 * time.Minute)
	expect("t", 2)
	site.Sick[0].HeldUp = map[string]time.Time{"t": site.Now.Add(-time.Second)} // It was replaced before a poll saw the wait.
	expect("t", 0)
}

func TestASupervisorWhoseDiskHangsIsNotAlsoLost(t *testing.T) {
	t.Parallel()
	site := problems.Site{
		Sick: []problems.Sick{{Ailment: problems.StalledDisk, Supervisor: "s", Host: "h"}},
		Lost: []problems.Lost{{ID: "s", Host: "h"}, {ID: "other", Host: "o"}}, Silent: []problems.Lost{{ID: "s", Host: "h"}},
	}
	kinds := map[string]string{}
	for _, p := range new(problems.Watch).Poll(&site) {
		kinds[p.Host] += p.Kind
	}
	if kinds["h"] != "host-sick" || kinds["o"] != "supervisor-lost" {
		t.Errorf("the problems are %v", kinds)
	}
}

func TestOneProblemNamesBothEndsOfALinkBetweenWorkers(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	for want, s := range map[monitor.Severity]problems.Separation{
		monitor.Warning:  {Since: now, Seen: now},
		monitor.Critical: {Since: now.Add(-time.Minute), Seen: now},
		monitor.Notice:   {Since: now.Add(-time.Minute), Seen: now.Add(-time.Minute / 2)},
	} {
		s.Topology = "t-1"
		s.Leaves = "a"
		s.Stays = "b"
		list := new(problems.Watch).Poll(&problems.Site{Now: now, Topologies: []problems.Topology{stalledTopology("t")}, Separations: []problems.Separation{s}})
		if len(list) != 1 || list[0].Severity != want || !strings.Contains(list[0].What, "on a and b") {
			t.Errorf("want one problem that is %v: %+v", want, list)
		}
	}
}

func TestNoAdviceGivesUpTheOnlyCopy(t *testing.T) {
	t.Parallel()
	for only, want := range map[bool]string{true: "Keep h and its disk", false: "shut h down"} {
		sick := problems.Sick{Ailment: problems.SilentLink, Supervisor: "s", Host: "h", From: "p", HoldsUp: []string{"t"}, HasOnlyCopy: only}
		list := new(problems.Watch).Poll(&problems.Site{Topologies: []problems.Topology{stalledTopology("t")}, Sick: []problems.Sick{sick}})
		if got := list[0].Advice; !strings.Contains(got, want) {
			t.Errorf("with the only copy: %t, the advice is %q, want %q in it", only, got, want)
		}
	}
}
