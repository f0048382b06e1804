// SPDX-License-Identifier: Apache-2.0

// This file measures field state beside the same JAR without it, both on gust.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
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
	return Group{ID: "fields", Name: "field state", Measure: measureFields, Rows: []report.Row{
		row("fields-memory-1m", "memory for 1 million keys in a HashMap field, for gust beyond 16 MB", report.Bytes, 0.2, "at most 1/5"),
		row("fields-memory-10m", "the same for 10 million keys", report.Bytes, 0.2, "at most 1/5"),
		row("fields-count-20", "acked word count with 20 pending, no replica, sentences", report.PerSecond, 0.8, "at least 0.8"),
		row("fields-count-5000", "the same with 5,000 pending", report.PerSecond, 0.8, "at least 0.8"),
		row("fields-replica-20", "the same with 20 pending and a replica", report.PerSecond, 0, "printed"),
		row("fields-replica-5000", "the same with 5,000 pending and a replica", report.PerSecond, 0, "printed"),
		{
			ID: "fields-pause", Title: "longest pause of a bolt in a second, with snapshots of 100,000 keys", Gust: "fields-pause",
			Unit: report.Seconds, Factor: 0.05, Target: "at most 50 ms",
		},
		{
			ID: "fields-outage", Title: "lost machine until the next ack, 10 million keys in a field", Stock: "fields-outage keyed",
			Gust: "fields-outage map", Beside: "KeyValueState", Unit: report.Seconds, Factor: 1.2, Target: "at most 1.2 times",
		},
	}}
}

func measureFields(ctx context.Context, r *Run) error {
	if r.skips(rig.Gust) {
		return nil
	}
	var steps []func(context.Context) error
	for range r.WorkerReps {
		steps = append(steps, r.fieldRates, r.fieldPause)
	}
	for range r.LongReps {
		steps = append(steps, r.fieldMemory, r.fieldOutage)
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
		Slots: 1, Hosts: []string{"localhost", "127.0.0.2", "127.0.0.3"}[:hosts],
		Conf: append(detectionAlike(rig.Three), "gust.worker.cds.enabled: false"), // making an archive would disturb the samples
	}
	return r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error {
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		conf = append(conf, "compat.out="+filepath.Join(c.Out(), "fields"), "bench.filled="+filepath.Join(c.Out(), "filled"))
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
	for _, pending := range []string{"20", "5000"} {
		alone, replicated := "fields-count-"+pending, "fields-replica-"+pending
		for _, run := range []struct {
			rows       []string
			side, keep string
			hosts      int
		}{
			{[]string{alone, replicated}, "plain", "bench.keep=false", 1},
			{[]string{alone}, "kept", keepFields, 1},
			{[]string{replicated}, "kept", keepFields, 2},
		} {
			if !r.wantsAny(run.rows...) {
				continue
			}
			l, from, err := r.fieldLedger(ctx, run.hosts, "spout", run.keep, "topology.max.spout.pending="+pending, fmt.Sprint("gust.state.copies=", run.hosts-1))
			if err != nil {
				return err
			}
			rate, err := l.Rate(from, from.Add(span))
			if err != nil {
				return err
			}
			for _, row := range run.rows {
				r.Samples.Add(row+" "+run.side, rate)
			}
			r.Say("%s, %s: %.0f sentences a second", run.rows[0], run.side, rate)
		}
	}
	return nil
}

func (r *Run) fieldPause(ctx context.Context) error {
	if !r.wantsAny("fields-pause") {
		return nil
	}
	l, from, err := r.fieldLedger(ctx, 1, countID, keepFields, "bench.bolt=ordered", "bench.words=100000", "bench.rate=1000", "topology.max.spout.pending=5000")
	if err != nil {
		return err
	}
	pauses := l.TookIn(from, from.Add(span))
	if len(pauses) == 0 {
		return fmt.Errorf("%s has no times", l.File)
	}
	slices.Sort(pauses)
	r.Samples.AddTime("fields-pause", pauses[len(pauses)/2])
	r.Say("pauses for snapshots: %v", pauses)
	return nil
}

// fieldMemory measures what the keys add to a bolt that has one key and no field state.
func (r *Run) fieldMemory(ctx context.Context) error {
	if !r.wantsAny("fields-memory-1m", "fields-memory-10m") {
		return nil
	}
	empty, err := r.memoryOfKeys(ctx, 1)
	if err != nil {
		return err
	}
	for _, millions := range []int{1, 10} {
		row := fmt.Sprintf("fields-memory-%dm", millions)
		if !r.wantsAny(row) {
			continue
		}
		plain, failed := r.memoryOfKeys(ctx, millions*1e6)
		kept, err := r.memoryOfKeys(ctx, millions*1e6, keepFields)
		if err := errors.Join(failed, err); err != nil {
			return err
		}
		r.Samples.Add(row+" plain", plain-empty)
		r.Samples.Add(row+" kept", kept-empty-fieldHeap)
		r.note(row, "with those 16 MB, field state takes %.1f MB", (kept-empty)/1e6)
	}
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

func (r *Run) fieldOutage(ctx context.Context) error {
	if !r.wantsAny("fields-outage") {
		return nil
	}
	for bolt, state := range map[string]string{"map": keepFields, "keyed": "topology.state.provider=io.github.guststream.state.KeyValueStateProvider"} {
		conf := []string{state, "bench.bolt=" + bolt, "bench.words=10000000", "bench.rate=1000"}
		if err := r.withFields(ctx, 3, countID, conf, func(c *rig.Cluster, worker rig.Stamp) error {
			if err := errors.Join(pause(ctx, r.WarmUp), os.WriteFile(filepath.Join(c.Out(), "filled"), nil, 0o600)); err != nil {
				return err
			}
			took, err := moveAway(ctx, c, "fields/spout", worker)
			if err == nil {
				r.Samples.AddTime("fields-outage "+bolt, took)
				r.Say("%s: words are acked again after %.2f s", bolt, took.Seconds())
			}
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}
