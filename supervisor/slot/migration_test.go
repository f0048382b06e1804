// SPDX-License-Identifier: Apache-2.0

package slot

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/thrift/storm"
)

func TestExpected(t *testing.T) {
	t.Parallel()
	a, other := &storm.LocalAssignment{TopologyID: "a"}, &storm.LocalAssignment{TopologyID: "b"}
	files := Localized{Attempt: 1, Limits: Limits{Java: true, FirstHeartbeat: time.Minute}}
	for name, c := range map[string]struct {
		events    []Event
		actions   string
		readiness Readiness
	}{
		"no files yet":       {nil, "", Unready},
		"go worker":          {[]Event{Localized{Attempt: 1}}, "", Ready},
		"java worker":        {[]Event{files, Assigned{}}, "Prepare", Twinning},
		"twin is the worker": {[]Event{files, Prepared{Seq: 2}, Assigned{Assignment: a}, Expected{}}, "Prepare Save Launch(2)", Ready},
		"given up":           {[]Event{files, Expected{}}, "Prepare Discard Release", Ready},
		"another comes":      {[]Event{files, Assigned{Assignment: other}}, "Prepare Discard Localize Release", Ready},
		"newer files":        {[]Event{files, BlobsChanged{TopologyID: "a"}}, "Prepare Discard Release", Ready},
		"twin dies":          {[]Event{files, StandbyJVMEnded{Seq: 2}, Assigned{Assignment: a}}, "Prepare Discard Save Launch(0)", Ready},
	} {
		m := New(DefaultConfig())
		m.Step(0, Expected{Assignment: a})
		var got []string
		for _, ev := range c.events {
			for _, action := range m.Step(0, ev) {
				switch action := action.(type) {
				case Note:
				case Launch:
					got = append(got, fmt.Sprintf("Launch(%d)", action.Twin))
				default:
					got = append(got, strings.TrimPrefix(fmt.Sprintf("%T", action), "slot."))
				}
			}
		}
		if strings.Join(got, " ") != c.actions || m.Readiness() != c.readiness {
			t.Errorf("%s: %v, readiness %d", name, got, m.Readiness())
		}
	}
}

func TestSuccession(t *testing.T) {
	t.Parallel()
	old, next := &storm.LocalAssignment{TopologyID: "old"}, &storm.LocalAssignment{TopologyID: "next"}
	m := New(DefaultConfig())
	step := func(ev Event) (names []string) {
		for _, action := range m.Step(0, ev) {
			names = append(names, strings.TrimPrefix(fmt.Sprintf("%T", action), "slot."))
		}
		return names
	}
	step(Assigned{Assignment: old})
	if got := step(Succession{Assignment: next}); !slices.Contains(got, "Localize") || slices.Contains(got, "Release") || m.Readiness() != Unready {
		t.Fatalf("beside another assignment: %v, readiness %d", got, m.Readiness())
	}
	if step(Expected{}); m.Successor() != next {
		t.Fatal("the end of a migration has ended the succession")
	}
	if got := step(Succession{}); !slices.Contains(got, "Release") || m.Successor() != nil || m.Wanted() != old {
		t.Fatalf("after it was given up: %v", got)
	}
	step(Succession{Assignment: next})
	if step(Assigned{}); m.Successor() != next {
		t.Fatal("the end of the old version has ended the succession")
	}
	if got := step(Assigned{Assignment: next}); slices.Contains(got, "Localize") || slices.Contains(got, "Release") || m.Successor() != nil {
		t.Fatalf("when the successor is assigned: %v", got)
	}
}

func TestAnUpdateDoesNotWaitForAWorkerThatRepeatsAFailedStart(t *testing.T) {
	t.Parallel()
	for _, dies := range []bool{false, true} {
		m := New(DefaultConfig())
		var grace []time.Duration
		var step func(ev Event)
		step = func(ev Event) {
			for _, action := range m.Step(time.Second, ev) {
				switch a := action.(type) {
				case Localize:
					step(Localized{Attempt: a.Attempt, Limits: Limits{Java: true, FirstHeartbeat: time.Hour}})
				case Launch:
					step(Started{Seq: a.Seq})
				case Stop:
					grace = append(grace, a.Grace)
					step(Gone{Seq: a.Seq})
				}
			}
		}
		step(Assigned{Assignment: &storm.LocalAssignment{TopologyID: "old"}})
		want := []time.Duration{m.cfg.KillGrace}
		if dies {
			step(Exited{Seq: m.Worker()})
			want = []time.Duration{0, 0}
		}
		step(Succession{Assignment: &storm.LocalAssignment{TopologyID: "next"}})
		step(Assigned{})
		if !slices.Equal(grace, want) {
			t.Errorf("after a death: %v; the grace periods are %v", dies, grace)
		}
	}
}
