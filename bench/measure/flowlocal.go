// SPDX-License-Identifier: Apache-2.0

// This file measures dataflows in one process: the Yahoo Streaming Benchmark, its count by user, and Nexmark.

package measure

import (
	"context"
	"fmt"
	"math"

	"github.com/gust-stream/gust/bench/flow"
	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

// count is a workload of examples/ysb, with the fewest events of a sample.
type count struct {
	name         string
	events, keys int64
}

func ysb() count         { return count{"YSB", 150_000_000, 100} }
func millionKeys() count { return count{"1 million keys", 25_000_000, 1_000_000} }

func countRows() []report.Row {
	const campaigns, users = "events of YSB in one process", "events counted for 1 million keys in one process"
	return []report.Row{
		rateRow("flow-ysb", campaigns, ysb().name, 4),
		rateRow("flow-keys", users, millionKeys().name, 4),
	}
}

func (f *flows) counts(ctx context.Context) error {
	for _, c := range []count{ysb(), millionKeys()} {
		for _, engine := range []string{byGust, byFlink} {
			if !f.needs(c.name + engine) {
				continue
			}
			o, err := f.count(ctx, c, engine)
			if err != nil {
				return fmt.Errorf("%s: %w", c.name+engine, err)
			}
			f.addRate(c.name+engine, o)
		}
	}
	return nil
}

// count takes a sample, and checks its result.
func (f *flows) count(ctx context.Context, c count, engine string) (o rig.Outcome, err error) {
	s := sampling{least: f.scaled(c.events), first: f.sizeOf(c.name + engine)}
	switch engine {
	case byGust:
		o, err = s.take(func(events int64) (rig.Outcome, error) {
			return f.runGo(ctx, "examples/ysb", "--events", events, "--keys", c.keys)
		})
	default:
		o, err = f.sampleFlink(ctx, "FlinkYsb", s.least, func(job rig.Job, events int64) (rig.Outcome, error) {
			return job(events, c.keys)
		})
	}
	if want := fmt.Sprint("counted ", flow.Job{Sources: 2, Each: int64(o.Events) / 2, Keys: c.keys}.Total()); err == nil && o.Result != want {
		err = fmt.Errorf("the result is %q instead of %q", o.Result, want)
	}
	return o, err
}

// query is a query of examples/nexmark, with the fewest events of a sample.
type query struct {
	number, events int64
	// factor is its target.
	factor float64
}

func queries() []query {
	return []query{
		{1, 150e6, 1},
		{2, 150e6, 1},
		{3, 150e6, 2},
		{5, 20e6, 1},
		{7, 40e6, 1},
		{8, 75e6, 1},
		{11, 15e6, 1},
	}
}

func (q query) names() (id, name string) {
	return fmt.Sprint("flow-q", q.number), fmt.Sprint("Nexmark query ", q.number)
}

func nexmarkRows() []report.Row {
	rows := []report.Row{rateRow("flow-nexmark", "events of seven Nexmark queries, geometric mean", "Nexmark", 3)}
	for _, q := range queries() {
		id, name := q.names()
		rows = append(rows, rateRow(id, "events of "+name, name, q.factor))
	}
	return rows
}

func (f *flows) nexmark(ctx context.Context) error {
	products, factors := map[string]float64{byGust: 1, byFlink: 1}, map[string]float64{}
	for _, q := range queries() {
		var flink rig.Outcome
		_, name := q.names()
		for _, engine := range []string{byFlink, byGust} {
			inMean := f.needs("Nexmark" + engine)
			if !inMean && !f.needs(name+engine) {
				continue
			}
			o, err := f.query(ctx, q, engine, flink)
			if err != nil {
				return fmt.Errorf("%s: %w", name+engine, err)
			}
			if f.addRate(name+engine, o); engine == byFlink {
				flink = o
			}
			if inMean {
				products[engine] *= o.Events / o.Seconds
				factors[engine]++
			}
		}
	}
	for engine, count := range factors {
		f.Samples.Add("Nexmark"+engine, math.Pow(products[engine], 1/count))
	}
	return nil
}

// query takes a sample. gust's first run has the events of Flink's sample, if there is one, and must have the same result.
func (f *flows) query(ctx context.Context, q query, engine string, flink rig.Outcome) (rig.Outcome, error) {
	least := f.scaled(q.events)
	if engine == byFlink {
		return f.sampleFlink(ctx, "FlinkNexmark", least, func(job rig.Job, events int64) (rig.Outcome, error) { return job(q.number, events) })
	}
	return sampling{least: least, first: int64(flink.Events)}.take(func(events int64) (rig.Outcome, error) {
		o, err := f.runGo(ctx, "examples/nexmark", "--query", q.number, "--events", events)
		if err == nil && events == int64(flink.Events) && o.Result != flink.Result {
			err = fmt.Errorf("the result is %q, but Flink has %q", o.Result, flink.Result)
		}
		return o, err
	})
}
