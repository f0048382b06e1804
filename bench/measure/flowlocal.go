// SPDX-License-Identifier: Apache-2.0

// This file measures dataflows in one process: the Yahoo Streaming Benchmark, its count by user, their memory, and Nexmark.

package measure

import (
	"context"
	"fmt"
	"math"
	"strconv"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

// count is a workload of examples/ysb.
type count struct {
	name         string
	events, keys int64
}

func ysb() count         { return count{"YSB", 600_000_000, 100} }
func millionKeys() count { return count{"1 million keys", 100_000_000, 1_000_000} }

func countRows() []report.Row {
	const campaigns, users = "events of YSB in one process", "events counted for 1 million keys in one process"
	return []report.Row{
		rateRow("flow-ysb", campaigns, ysb().name, byFlink, 4),
		rateRow("flow-ysb-loop", campaigns+", beside a loop", ysb().name, byLoop, 0.7),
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
		var same agreement
		events := f.scaled(c.events)
		for _, engine := range []string{byGust, byFlink, byLoop, byCombiner, byStorm} {
			// The latency is measured at half of each engine's own rate.
			if !f.needs(c.name+engine) && (c != ysb() || !f.needs(latency+engine)) {
				continue
			}
			o, err := f.count(ctx, engine, events, c.keys)
			if err == nil && engine != byStorm {
				err = same.check(c.name+engine, o.Result)
			}
			if err != nil {
				return err
			}
			f.addRate(c.name+engine, events, o)
		}
	}
	return nil
}

func (f *flows) count(ctx context.Context, engine string, events, keys int64) (rig.Outcome, error) {
	switch engine {
	case byGust:
		return f.runGo(ctx, "examples/ysb", "--events", events, "--keys", keys)
	case byLoop:
		return f.runGo(ctx, flowProgram, "loop", events, keys)
	case byFlink:
		return f.runJava(ctx, "FlinkYsb", "plain", events, keys)
	case byCombiner:
		return f.runJava(ctx, "FlinkYsb", "combiner", events, keys)
	default:
		return f.runJava(ctx, "StormYsb", f.scaled(20_000), keys)
	}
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

// query is a query of examples/nexmark, with enough events for several seconds of both engines.
type query struct{ number, events int64 }

func queries() []query {
	return []query{{1, 600e6}, {2, 600e6}, {3, 600e6}, {5, 80e6}, {7, 160e6}, {8, 300e6}, {11, 60e6}}
}

func (q query) name() string { return fmt.Sprint("Nexmark query ", q.number) }

func nexmarkRows() []report.Row {
	rows := []report.Row{rateRow("flow-nexmark", "events of seven Nexmark queries, geometric mean", "Nexmark", byFlink, 3)}
	for _, q := range queries() {
		rows = append(rows, rateRow(fmt.Sprint("flow-q", q.number), "events of "+q.name(), q.name(), byFlink, 1))
	}
	return rows
}

func (f *flows) nexmark(ctx context.Context) error {
	logs := map[string]float64{}
	for _, q := range queries() {
		var same agreement
		events := f.scaled(q.events)
		for _, engine := range []string{byGust, byFlink} {
			if !f.needs(q.name()+engine) && !f.needs("Nexmark"+engine) {
				continue
			}
			o, err := f.query(ctx, engine, q.number, events)
			if err == nil {
				err = same.check(q.name()+engine, o.Result)
			}
			if err != nil {
				return err
			}
			f.addRate(q.name()+engine, events, o)
			logs[engine] += math.Log(float64(events) / o.Seconds)
		}
	}
	for engine, sum := range logs {
		if f.needs("Nexmark" + engine) {
			f.Samples.Add("Nexmark"+engine, math.Exp(sum/float64(len(queries()))))
		}
	}
	return nil
}

func (f *flows) query(ctx context.Context, engine string, number, events int64) (rig.Outcome, error) {
	if engine == byGust {
		return f.runGo(ctx, "examples/nexmark", "--query", number, "--events", events)
	}
	return f.runJava(ctx, "FlinkNexmark", number, events)
}
