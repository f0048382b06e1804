// SPDX-License-Identifier: Apache-2.0

// This file measures what field state takes from the rate of the fast path, for several shapes of state.

package measure

import (
	"context"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

// stateShape is a topology of BenchFields. least is the share of the fast path's rate that it should keep.
type stateShape struct {
	name, title string
	conf        []string
	least       float64
}

func stateShapes() []stateShape {
	return []stateShape{
		{"compact", "a compact map", nil, 0.75},
		{"counters", "mutable counters in a map", []string{"bench.shape=counters"}, 0.6},
		{"lists", "a short list for each of 30,000 keys", []string{"bench.shape=lists"}, 0.6},
		{"windows", "54 lists of 1,000 numbers", []string{"bench.shape=windows"}, 0.6},
	}
}

func shapeRows() (rows []report.Row) {
	for _, shape := range stateShapes() {
		id := "fields-" + shape.name
		rows = append(rows, report.Row{
			ID: id, Title: shape.title + " with 2,000 pending, against the fast path alone", Stock: id + " fast", Gust: id + " kept", Beside: "fast path",
			Unit: report.PerSecond, Factor: shape.least, Target: fmt.Sprint("at least ", shape.least),
		}, report.Row{
			ID: id + "-storm", Title: "the same against Storm's worker", Stock: id + " stock", Gust: id + " kept",
			Unit: report.PerSecond, Factor: 1, Target: "no slower",
		})
	}
	return append(rows, report.Row{
		ID: "fields-sketch", Title: "a sketch of 15 MB in 110,000 arrays with 20 pending", Gust: "fields-sketch kept",
		Unit: report.PerSecond, Factor: 400, Target: "at least 400 a second",
	})
}

func (r *Run) measureShapes(ctx context.Context) error {
	kept := func() *workerSide {
		return &workerSide{name: "kept", conf: []string{fastPathOn, keepFields, "gust.state.copies=0"}}
	}
	for _, shape := range stateShapes() {
		job := fastJob{id: "fields-" + shape.name, main: fieldsMain, ledger: "spout", conf: shape.conf}
		var others []*workerSide
		if r.Wanted[job.id] {
			others = append(others, &workerSide{name: "fast", conf: []string{fastPathOn}})
		}
		if r.Wanted[job.id+"-storm"] && !r.skips(rig.Stock) {
			others = append(others, &workerSide{name: "stock"})
		}
		if others == nil {
			continue
		}
		if err := r.compareSides(ctx, job, slices.Concat(others, []*workerSide{kept()})); err != nil {
			return fmt.Errorf("%s: %w", job.id, err)
		}
	}
	if !r.Wanted["fields-sketch"] {
		return nil
	}
	sketch := fastJob{id: "fields-sketch", main: fieldsMain, ledger: "spout", conf: []string{"bench.shape=sketch", "topology.max.spout.pending=20"}}
	return r.compareSides(ctx, sketch, []*workerSide{kept()})
}
