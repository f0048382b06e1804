// SPDX-License-Identifier: Apache-2.0

package multisite

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// windowsIn returns a record from inputs such as "a>b:fields" and placements such as "a=eu,us". Each component has two tasks. Components
// whose names begin with w are event-time windows, with p processing-time windows, and with r regional.
func windowsIn(inputs, placements string) Record {
	var s Record
	at := &s.Plan.Placement
	at.Sites = map[string][]string{}
	at.Regions = map[string][]string{}
	for i, text := range strings.Fields(placements) {
		id, list, _ := strings.Cut(text, "=")
		sites := strings.Split(list, ",")
		s.Plan.Components = append(s.Plan.Components, Component{ID: id, First: int32(2*i + 1), Last: int32(2*i + 2)})
		at.Members = sortedUnion(at.Members, sites...)
		at.Sites[id] = sites
		switch id[0] {
		case 'w':
			s.Windows.EventTime = append(s.Windows.EventTime, id)
		case 'p':
			s.Windows.ProcessingTime = append(s.Windows.ProcessingTime, id)
		case 'r':
			at.Regions[id] = sites
			delete(at.Sites, id)
		}
	}
	for text := range strings.FieldsSeq(inputs) {
		ends, grouping, _ := strings.Cut(text, ":")
		from, to, _ := strings.Cut(ends, ">")
		s.Windows.Inputs = append(s.Windows.Inputs, Input{From: from, To: to, Grouping: grouping})
	}
	return s
}

func TestMergesDetoursAndDisordersFollowFromThePlacement(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		inputs, placements string
		want               []string // for the site eu
	}{
		"AllInOneSite":     {"s>w:fields s>b:fields", "s=eu w=eu b=us", nil},
		"CentralWindow":    {"r1>r2:shuffle r2>w:fields r2>b:fields", "r1=asia,us r2=asia,us w=eu b=eu", []string{"merge [w] from [r2@asia r2@us]"}},
		"WindowInARegion":  {"r>w:fields", "r=eu,us w=eu", []string{"merge [w] from [r@eu r@us]", "detour r>w [3 4]"}},
		"DividedByShuffle": {"s>w:shuffle", "s=eu,us w=us,eu", []string{"merge [w] from [s@eu s@us]", "detour s>w [4]"}},
		"GlobalElsewhere":  {"s>w:global", "s=eu,us w=us,eu", nil},
		"JoinOfALocalBolt": {"s>b:shuffle b>w:fields t>w:fields", "s=eu b=eu t=us w=eu", []string{"merge [w] from [b@eu t@us]", "detour b>w [7 8]"}},
		"SeparateWindows":  {"s>w1:fields t>w2:fields", "s=us t=asia w1=eu w2=eu", []string{"merge [w1] from [s@us]", "merge [w2] from [t@asia]"}},
		"SharedBolt": {"s>b:shuffle b>w1:fields b>w2:fields b>c:fields", "s=us b=eu c=eu w1=eu w2=eu", []string{
			"merge [b w1 w2] from [s@us]", "w1: parallel", "w2: parallel",
		}},
		"TwoBorders":     {"s>b:shuffle b>w:fields", "s=asia b=us w=eu", []string{"merge [w] from [b@us]", "w: second-border"}},
		"Rules":          {"s>r:all r>w:fields", "s=eu r=asia,us w=eu", []string{"merge [w] from [r@asia r@us]"}},
		"RegionalRules":  {"s>r:all r1>r:shuffle r>w:fields", "s=us r1=eu r=eu w=eu", nil},
		"DirectStream":   {"s>w:direct", "s=eu,us w=eu", []string{"merge [w] from [s@eu s@us]", "w: direct"}},
		"ProcessingTime": {"s>b:shuffle b>p:fields", "s=us b=eu p=eu", []string{"p: processing-time"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := windowsIn(c.inputs, c.placements)
			var got []string
			for _, m := range s.Merges("eu") {
				var entries []string
				for _, h := range m.Entries {
					entries = append(entries, h.From+"@"+h.FromSite)
				}
				got = append(got, fmt.Sprintf("merge %v from %v", m.Bolts, entries))
			}
			detours := s.PlanDetours("eu")
			for _, d := range detours {
				got = append(got, fmt.Sprintf("detour %s>%s %v", d.From, d.To, d.Tasks))
			}
			for _, d := range s.Disorders() {
				got = append(got, d.Window+": "+d.Cause)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if missing := s.MissingDetours("eu"); len(missing) != len(detours) {
				t.Errorf("without its %d detours, got the disorders %+v", len(detours), missing)
			}
			s.Windows.Detours = detours
			if missing := s.MissingDetours("eu"); missing != nil {
				t.Errorf("with its detours, got the disorders %+v", missing)
			}
		})
	}
}

func TestTheBoltsOfDetoursSortAfterAllComponents(t *testing.T) {
	t.Parallel()
	s := windowsIn("s>w:fields", "s=eu,us w=eu übrige=us")
	if id := s.PlanDetours("eu")[0].ID; id < "übrige" {
		t.Errorf("%q would change the task ids", id)
	}
}

func TestAPeersConditionIsLimited(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 1<<20)
	c := Condition{Streams: slices.Repeat([]StreamFlow{{From: long}}, 300), Faults: slices.Repeat([]Fault{{Why: long}}, 30)}
	if size := len(fmt.Sprint(c.Limited())); size > 64<<10 {
		t.Errorf("%d bytes are left", size)
	}
	if c.Streams[0].From != long {
		t.Error("the original has changed")
	}
}
