// SPDX-License-Identifier: Apache-2.0

// This file measures dataflows in one process: the Yahoo Streaming Benchmark, its count by user, their memory, and Nexmark.

package measure

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"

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
		rateRow("flow-ysb", campaigns, ysb().name, byFlink, 4),
		rateRow("flow-ysb-loop", campaigns+", beside a loop", ysb().name, byLoop, 0.9),
		rateRow("flow-ysb-combiner", campaigns+", beside a combiner", ysb().name, byCombiner, 0),
		rateRow("flow-ysb-storm", campaigns+", beside Storm", ysb().name, byStorm, 0),
		rateRow("flow-keys", users, millionKeys().name, byFlink, 4),
		rateRow("flow-keys-loop", users+", beside a loop", millionKeys().name, byLoop, 0),
		rateRow("flow-keys-combiner", users+", beside a combiner", millionKeys().name, byCombiner, 0),
		rateRow("flow-keys-storm", users+", beside Storm", millionKeys().name, byStorm, 0),
	}
}

func (f *flows) counts(ctx context.Context) error {
	for _, c := range []count{ysb(), millionKeys()} {
		for _, engine := range []string{byGust, byLoop, byFlink, byCombiner, byStorm} {
			// The latency is measured at half of each engine's own rate.
			if !f.needs(c.name+engine) && (c != ysb() || !f.needs(latency+engine)) {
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

// count takes a sample, and checks its result unless it is Storm's.
func (f *flows) count(ctx context.Context, c count, engine string) (o rig.Outcome, err error) {
	s := sampling{least: f.scaled(c.events), first: f.sizeOf(c.name + engine)}
	switch engine {
	case byGust:
		o, err = s.take(func(events int64) (rig.Outcome, error) {
			return f.runGo(ctx, "examples/ysb", "--events", events, "--keys", c.keys)
		})
	case byLoop:
		o, err = s.take(func(events int64) (rig.Outcome, error) { return f.runGo(ctx, flowProgram, "loop", events, c.keys) })
	case byStorm:
		argv, err := f.programs.Java(ctx, "StormYsb", f.WarmUp, fastJVM()...)
		if err != nil {
			return o, err
		}
		return f.execute(ctx, false, argv, []any{int(minSample * 1000), c.keys})
	default:
		o, err = f.sampleFlink(ctx, "FlinkYsb", s.least, func(job rig.Job, events int64) (rig.Outcome, error) {
			return job(map[string]string{byFlink: "plain", byCombiner: "combiner"}[engine], events, c.keys)
		})
	}
	if want := fmt.Sprint("counted ", flow.Job{Sources: 2, Each: int64(o.Events) / 2, Keys: c.keys}.Total()); err == nil && o.Result != want {
		err = fmt.Errorf("the result is %q instead of %q", o.Result, want)
	}
	return o, err
}

func memoryRows() []report.Row {
	row := func(id, title string, share float64) report.Row {
		return report.Row{
			ID: id, Title: "peak memory of " + title, Gust: id + byGust, Stock: id + byFlink, Beside: "Flink", Unit: report.Bytes,
			Factor: 1 / share, Target: fmt.Sprintf("at most 1/%g", share),
		}
	}
	return []report.Row{row("flow-memory", "YSB in one process", 10), row("flow-memory-keys", "a count for 10 million keys", 3)}
}

// memory runs Flink with its default garbage collector, which takes only as much of the heap as it needs.
func (f *flows) memory(ctx context.Context) error {
	for _, m := range []struct {
		count
		heap string
	}{
		{count{"flow-memory", f.scaled(300_000_000), 100}, "-Xmx512m"},
		{count{"flow-memory-keys", max(f.scaled(50_000_000), 20_000_000), 10_000_000}, "-Xmx4g"},
	} {
		if !f.Wanted[m.name] {
			continue
		}
		program, err := f.programs.Go(ctx, "examples/ysb")
		if err != nil {
			return err
		}
		flink, err := f.programs.Java(ctx, "FlinkYsb", 0, m.heap, "-XX:+UseG1GC")
		if err != nil {
			return err
		}
		var same agreement
		for series, argv := range map[string][]string{
			m.name + byGust:  {program, fmt.Sprint("--events=", m.events), fmt.Sprint("--keys=", m.keys)},
			m.name + byFlink: append(flink, "plain", strconv.FormatInt(m.events, 10), strconv.FormatInt(m.keys, 10)),
		} {
			if !f.needs(series) {
				continue
			}
			o, err := f.execute(ctx, true, argv, nil)
			if err == nil {
				err = same.check(series, o.Result)
			}
			if err != nil {
				return err
			}
			f.Samples.Add(series, float64(o.Memory))
			f.Say("%s: %.1f MB in a run of %.1f s", series, float64(o.Memory)/1e6, o.Seconds)
		}
	}
	return nil
}

// query is a query of examples/nexmark, with the fewest events of a sample. A restored one continues from a checkpoint after so many.
type query struct {
	number, events int64
	restored       bool
	// factor is its target.
	factor float64
}

func queries() []query {
	return []query{
		{1, 150e6, false, 1},
		{2, 150e6, false, 1},
		{3, 150e6, false, 2},
		{3, 150e6, true, 2},
		{5, 20e6, false, 1},
		{7, 40e6, false, 1},
		{8, 75e6, false, 1},
		{11, 15e6, false, 1},
	}
}

func (q query) names() (id, name string) {
	if id, name = fmt.Sprint("flow-q", q.number), fmt.Sprint("Nexmark query ", q.number); q.restored {
		return id + "-restored", name + " after a restore"
	}
	return id, name
}

func nexmarkRows() []report.Row {
	rows := []report.Row{rateRow("flow-nexmark", "events of seven Nexmark queries, geometric mean", "Nexmark", byFlink, 3)}
	for _, q := range queries() {
		id, name := q.names()
		rows = append(rows, rateRow(id, "events of "+name, name, byFlink, q.factor))
	}
	return rows
}

func (f *flows) nexmark(ctx context.Context) error {
	products, factors := map[string]float64{byGust: 1, byFlink: 1}, map[string]float64{}
	for _, q := range queries() {
		var flink rig.Outcome
		_, name := q.names()
		for _, engine := range []string{byFlink, byGust} {
			inMean := !q.restored && f.needs("Nexmark"+engine)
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
	least, earlier := f.scaled(q.events), int64(0)
	if q.restored {
		earlier = least
	}
	if engine == byFlink {
		return f.sampleFlink(ctx, "FlinkNexmark", least, func(job rig.Job, events int64) (rig.Outcome, error) { return job(q.number, events, earlier) })
	}
	return sampling{least: least, first: int64(flink.Events)}.take(func(events int64) (rig.Outcome, error) {
		o, err := f.runQuery(ctx, q.number, events, earlier)
		if err == nil && events == int64(flink.Events) && o.Result != flink.Result {
			err = fmt.Errorf("the result is %q, but Flink has %q", o.Result, flink.Result)
		}
		return o, err
	})
}

// runQuery runs examples/nexmark. Unless earlier is 0, the run continues from the last checkpoint of another with so many events.
func (f *flows) runQuery(ctx context.Context, number, events, earlier int64) (o rig.Outcome, err error) {
	const program = "examples/nexmark"
	if earlier == 0 {
		return f.runGo(ctx, program, "--query", number, "--events", events)
	}
	dir := filepath.Join(f.programs.Dir, "nexmark-state")
	if _, err = f.runGo(ctx, program, "--query", number, "--events", earlier, "--state", dir); err == nil {
		o, err = f.runGo(ctx, program, "--query", number, "--events", earlier+events, "--state", dir)
	}
	return o, errors.Join(err, os.RemoveAll(dir))
}
