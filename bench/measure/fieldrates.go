// SPDX-License-Identifier: Apache-2.0

// This file measures what field state takes from the rate of the fast path, for several shapes of state.

package measure

import (
	"context"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/format/fieldstate"
)

// replicatedSide is the name of a side that needs a second supervisor.
const replicatedSide = "replicated"

// stateShape is a topology of BenchFields. least is the share of the fast path's rate that it should keep without a replica.
type stateShape struct {
	name, title string
	conf        []string
	least       float64
}

func stateShapes() []stateShape {
	return []stateShape{
		{"compact", "a compact map", nil, 0.8},
		{"counters", "mutable counters in a map", []string{"bench.shape=counters"}, 0.7},
		{"lists", "a short list for each of 30,000 keys", []string{"bench.shape=lists"}, 0.6},
		{"windows", "54 lists of 1,000 numbers", []string{"bench.shape=windows"}, 0.75},
		{"workers", "mutable counters over two workers", []string{"bench.shape=counters", "topology.workers=2"}, 0.5},
	}
}

func (s stateShape) job() fastJob {
	return fastJob{id: "fields-" + s.name, main: fieldsMain, ledger: "spout", conf: s.conf}
}

// rows compares the side with field state, and for one worker also that with a replica, with the two others.
func (s stateShape) rows() []report.Row {
	job := s.job().id
	pair := func(id, title, side string, least float64) []report.Row {
		return []report.Row{{
			ID: id, Title: title + ", against the fast path alone", Stock: job + " fast", Gust: job + " " + side, Beside: "fast path",
			Unit: report.PerSecond, Factor: least, Target: fmt.Sprint("at least ", least),
		}, {
			ID: id + "-storm", Title: "the same against Storm's worker", Stock: job + " stock", Gust: job + " " + side,
			Unit: report.PerSecond, Factor: 1, Target: "no slower",
		}}
	}
	rows := pair(job, s.title+" with 2,000 pending", "kept", s.least)
	if s.name == "workers" {
		return rows
	}
	rows = append(rows, pair(job+"-replica", s.title+" with the default replica", replicatedSide, 0.5)...)
	return append(rows, s.releasedRow())
}

func shapeRows() (rows []report.Row) {
	for _, shape := range stateShapes() {
		rows = append(rows, shape.rows()...)
	}
	return append(rows, report.Row{
		ID: "fields-random", Title: "random updates of 5 million mutable values, against Storm's worker with a heap of 3 GB", Stock: "fields-random stock",
		Gust: "fields-random kept", Unit: report.PerSecond, Factor: 1, Target: "no slower",
	}, report.Row{
		ID: "fields-sketch", Title: "a sketch of 15 MB in 110,000 arrays with 20 pending", Gust: "fields-sketch kept",
		Unit: report.PerSecond, Factor: 400, Target: "at least 400 a second",
	})
}

// keptConf returns the settings of a side with field state, as gust explain advises them.
func keptConf() []string {
	return []string{fastPathOn, keepFields, fmt.Sprint("gust.state.fields.max.waiting=", fieldstate.AdvisedWaiting)}
}

// sidesOfRows returns the sides of a job that the wanted rows compare.
func (r *Run) sidesOfRows(job string) (sides []*workerSide) {
	for _, side := range []*workerSide{
		{name: "fast", conf: []string{fastPathOn}},
		{name: "stock"},
		{name: "kept", conf: append(keptConf(), "gust.state.copies=0")},
		{name: replicatedSide, conf: keptConf()},
	} {
		series := job + " " + side.name
		compared := slices.ContainsFunc(shapeRows(), func(row report.Row) bool {
			return r.Wanted[row.ID] && slices.Contains([]string{row.Stock, row.Gust}, series)
		})
		skipped := side.name == "stock" && r.skips(rig.Stock)
		if compared && !skipped {
			sides = append(sides, side)
		}
	}
	return sides
}

func (r *Run) measureShapes(ctx context.Context) error {
	var jobs []fastJob
	for _, shape := range stateShapes() {
		jobs = append(jobs, shape.job())
	}
	// The sketch's row shows what a commit of a large snapshot costs, so its commits must not gather more tuples. With 2,000 pending, a Bloom
	// filter of this shape changes nearly all of its pieces between two commits, and five filters in one worker hold 370 MB of heap.
	sketch := []string{"bench.shape=sketch", "topology.max.spout.pending=20", "gust.state.fields.max.waiting=0"}
	jobs = append(jobs, fastJob{id: "fields-sketch", main: fieldsMain, ledger: "spout", conf: sketch},
		fastJob{id: "fields-random", main: fieldsMain, ledger: countID, conf: []string{"bench.bolt=cells", "bench.words=5000000"}, startLimit: fillLimit})
	for _, job := range jobs {
		sides := r.sidesOfRows(job.id)
		if len(sides) == 0 {
			continue
		}
		if job.id == "fields-random" && sides[0].name == "stock" {
			sides[0].conf = []string{"topology.worker.childopts=-Xmx3g"}
		}
		if err := r.compareSides(ctx, job, sides); err != nil {
			return fmt.Errorf("%s: %w", job.id, err)
		}
	}
	return nil
}
