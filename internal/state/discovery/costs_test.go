// SPDX-License-Identifier: Apache-2.0

// This file tests how the costs of fields are shown.

package discovery

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/inspect"
)

func TestAFieldHasTheCostOfItsSlowestTask(t *testing.T) {
	t.Parallel()
	r := Report{Components: map[string]*Component{"count": {Fields: []Field{{Path: "m", How: "compact map"}, {Path: "s", How: "snapshot"}}}}}
	var parts []inspect.Part
	for _, catalog := range []string{"m\t1\t\tmap\t7 20 70\ns\t0\t\tsnapshot\t900 1500 40\n", "m\t1\t\tmap\t9 30 90\ns\t0\t\tsnapshot\n", "damaged"} {
		parts = append(parts, inspect.Part{Component: "count/fields", Encoder: fieldstate.Encoder, Entries: []inspect.Raw{{Value: []byte(catalog)}}})
	}
	r.addCosts(parts)
	for _, want := range []string{
		"  in its most expensive task: 9 entries; a commit encodes them for 30µs and writes 90 bytes",
		"  in its most expensive task: 900 bytes of a snapshot; a commit encodes that for 1.5ms and writes 40 bytes",
	} {
		if !slices.Contains(r.Lines(false), want) {
			t.Errorf("%q lacks %q", r.Lines(false), want)
		}
	}
}

func TestTheWorkerSaysWhatKeepsValuesOnTheHeap(t *testing.T) {
	t.Parallel()
	const how = "map, whose values stay on the heap, because the thread gauge uses them"
	r := Report{Components: map[string]*Component{"count": {Fields: []Field{{Path: "m", How: "tracked map"}}}}}
	r.Components["count"].addCost(fieldstate.Field{Path: "m", Map: 1, How: how, Cost: fieldstate.Cost{Size: 1}})
	wantText(t, r, "that task keeps it as a "+how)
}

func TestTheWorkerDoesNotRepeatAReasonThatARemarkFollows(t *testing.T) {
	t.Parallel()
	const cause = "one holds an instance of Sketch, which is not plain data"
	const how = "map, whose values stay on the heap, because " + cause
	const reason = "it is a plain HashMap of mutable values, which stay on the heap: " + cause + "; commits call Sketch.writeObject"
	r := Report{Components: map[string]*Component{"count": {Fields: []Field{{Path: "m", How: "tracked map", Reason: reason}}}}}
	r.Components["count"].addCost(fieldstate.Field{Path: "m", Map: 1, How: how, Cost: fieldstate.Cost{Size: 1}})
	if slices.Contains(r.Lines(false), "  that task keeps it as a "+how) {
		t.Errorf("%q gives the reason twice", r.Lines(false))
	}
}
