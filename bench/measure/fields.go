// SPDX-License-Identifier: Apache-2.0

// This file measures field state beside the same JAR without it, both on gust.

package measure

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

const (
	fieldsMain = "org.gust.compat.BenchFields"
	keepFields = "bench.keep=true"
	// fieldHeap is the heap, in bytes, that the target for memory allows for a map's cache.
	fieldHeap = 16e6
)

func fieldState() Group {
	row := func(id, title string, unit report.Unit, factor float64, target string) report.Row {
		return report.Row{ID: id, Title: title, Stock: id + " plain", Gust: id + " kept", Beside: "plain HashMap", Unit: unit, Factor: factor, Target: target}
	}
	return Group{ID: "fields", Name: "field state", Measure: measureFields, Rows: append([]report.Row{
		row("fields-memory-1m", "memory for 1 million keys in a HashMap field, for gust beyond 16 MB", report.Bytes, 0.2, "at most 1/5"),
		row("fields-replica-20", "acked word count with 20 pending, a replica and the fast path", report.PerSecond, 0.4, "at least 0.4"),
	}, shapeRows()...)}
}

func measureFields(ctx context.Context, r *Run) error {
	if r.skips(rig.Gust) {
		return nil
	}
	steps := []func(context.Context) error{r.measureShapes}
	for range r.WorkerReps {
		steps = append(steps, r.fieldRates)
	}
	for range r.LongReps {
		steps = append(steps, r.fieldMemory)
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// withFields runs the topology on a new cluster, and calls take once a component has begun to count.
func (r *Run) withFields(ctx context.Context, hosts int, component string, conf []string, take func(*rig.Cluster, rig.Stamp) error) error {
	shape := rig.Shape{
		Slots: 1, Hosts: []string{"localhost", "127.0.0.2"}[:hosts],
		Conf: []string{"gust.worker.cds.enabled: false"}, // making an archive would disturb the samples
	}
	return r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error {
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		conf = append(conf, "compat.out="+filepath.Join(c.Out(), "fields"))
		if err := c.SubmitByJar(ctx, fieldsMain, "fields", conf...); err != nil {
			return err
		}
		limited, cancel := context.WithTimeout(ctx, stepLimit)
		defer cancel()
		first, err := c.AwaitAck(limited, "fields/"+component, time.Time{})
		if err != nil {
			return err
		}
		return take(c, first)
	})
}

// fieldLedger returns a component's ledger after the warm-up and one span, and the start of that span.
func (r *Run) fieldLedger(ctx context.Context, hosts int, component string, conf ...string) (l rig.Ledger, from time.Time, err error) {
	err = r.withFields(ctx, hosts, component, conf, func(c *rig.Cluster, _ rig.Stamp) error {
		from = time.Now().Add(r.WarmUp)
		if err := pause(ctx, r.WarmUp+span); err != nil {
			return err
		}
		ledgers, err := c.Ledgers("fields", component)
		if err != nil || len(ledgers) != 1 {
			return errors.Join(err, fmt.Errorf("%s has started %d times", component, len(ledgers)))
		}
		l = ledgers[0]
		return nil
	})
	return l, from, err
}

func (r *Run) fieldRates(ctx context.Context) error {
	for _, run := range []struct {
		row, side      string
		conf           []string
		pending, hosts int
	}{
		{"fields-replica-20", "plain", nil, 20, 1},
		{"fields-replica-20", "kept", []string{keepFields, fastPathOn}, 20, 2},
	} {
		if !r.Wanted[run.row] {
			continue
		}
		conf := []string{fmt.Sprint("topology.max.spout.pending=", run.pending), fmt.Sprint("gust.state.copies=", run.hosts-1)}
		l, from, err := r.fieldLedger(ctx, run.hosts, "spout", slices.Concat(conf, run.conf)...)
		if err != nil {
			return err
		}
		rate, err := l.Rate(from, from.Add(span))
		if err != nil {
			return err
		}
		r.Samples.Add(run.row+" "+run.side, rate)
		r.Say("%s, %s: %.0f sentences a second", run.row, run.side, rate)
	}
	return nil
}

// fieldMemory measures what the keys add to a bolt that has one key and no field state.
func (r *Run) fieldMemory(ctx context.Context) error {
	const row = "fields-memory-1m"
	if !r.Wanted[row] {
		return nil
	}
	empty, err := r.memoryOfKeys(ctx, 1)
	if err != nil {
		return err
	}
	plain, err := r.memoryOfKeys(ctx, keyedWords)
	if err != nil {
		return err
	}
	kept, err := r.memoryOfKeys(ctx, keyedWords, keepFields)
	if err != nil {
		return err
	}
	r.Samples.Add(row+" plain", plain-empty)
	r.Samples.Add(row+" kept", kept-empty-fieldHeap)
	r.note(row, "with those 16 MB, field state takes %.1f MB", (kept-empty)/1e6)
	return nil
}

// memoryOfKeys returns the worker's live heap and the shared memory of its state, while 10,000 words a second are counted.
func (r *Run) memoryOfKeys(ctx context.Context, keys int, conf ...string) (bytes float64, err error) {
	conf = append(conf, "bench.bolt=map", fmt.Sprint("bench.words=", keys), "bench.rate=10000", "topology.worker.childopts=-Xmx3g")
	err = r.withFields(ctx, 1, countID, conf, func(c *rig.Cluster, worker rig.Stamp) error {
		if err := pause(ctx, span); err != nil {
			return err
		}
		heap, err := r.Site.LiveHeap(ctx, worker.PID)
		var shared int64
		if err == nil && slices.Contains(conf, keepFields) {
			shared, err = c.StateMemory()
		}
		bytes = float64(heap) + float64(shared)
		r.Say("%v: %.1f MB of heap and %.1f MB of shared memory", conf, float64(heap)/1e6, float64(shared)/1e6)
		return err
	})
	return bytes, err
}
