// SPDX-License-Identifier: Apache-2.0

// This file measures what workers do: stock's with components in Java and gust's Go workers with the same components in Go, and
// Python children below both.

package measure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// span is how long a rate is measured.
	span = 10 * time.Second
	// idleSpan is how long an idle worker is measured; /proc counts in 10 ms.
	idleSpan = 20 * time.Second
)

// idleCPU names a series of samples, when the side is appended.
const idleCPU = "idle-cpu "

func goWorkerRows() []report.Row {
	rate := func(id, title, stock string, factor float64) report.Row {
		return report.Row{
			ID: id, Title: title, Stock: stock + " stock", Gust: id + " gust", Unit: report.PerSecond,
			Factor: factor, Target: fmt.Sprintf("at least %g times", factor),
		}
	}
	const splitter = "Python sentence splitter, acked, sentences"
	return []report.Row{
		rate("python-json", splitter+", storm.py, JSON", "python-json", 3),
		rate("python-package", splitter+", gust on its package, stock on storm.py", "python-json", 20),
		rate("acked-two", "spout and bolt, acked, two workers, tuples", "acked-two", 4),
		{
			ID: "idle-cpu", Title: "processor time of an idle worker with 28 executors", Stock: idleCPU + "stock", Gust: idleCPU + "gust",
			Unit: report.Cores, Alone: true, Factor: 0.01, Target: "at most 1 % of a core",
		},
	}
}

func goWorkers() Group {
	return Group{ID: "go-worker", Name: "workers without a JVM", Rows: goWorkerRows(), Measure: measureGoWorkers}
}

// loads are the topologies that are run, in this order.
func loads() []load {
	python := map[string]any{"bench.sentence": sentence}
	const bound = 1000
	acked := load{name: "acked-two", rows: []string{"acked-two"}, spouts: 1, sinks: 1, workers: 2, pending: flatBound, counted: spoutID}
	unbound := acked
	unbound.name += "-unbound"
	unbound.pending = 0
	unbound.only = "stock"
	return []load{
		{
			name: "python-json", rows: []string{"python-json", "python-package"},
			script: "split.py", spouts: 1, splits: 1, sinks: 1, workers: 1, conf: python, pending: bound, counted: spoutID,
		},
		{
			name: "python-package", rows: []string{"python-package"}, only: "gust",
			script: "split_package.py", spouts: 1, splits: 1, sinks: 1, workers: 1, conf: python, pending: bound, counted: spoutID,
		},
		acked,
		unbound,
		{name: "idle", rows: []string{"idle-cpu"}, spouts: 3, sinks: 24, workers: 1, conf: map[string]any{"bench.rate": -1}},
	}
}

// flatBound bounds the tuples of spouts that emit as much as they can.
const flatBound = 5000

// takeBetter keeps of two tries of stock the one with the better median, for what bound suits it depends on the machine.
func (r *Run) takeBetter(row string) {
	bound, free := r.Samples[row+" stock"], r.Samples[row+"-unbound stock"]
	which := "first"
	if report.Median(free) > report.Median(bound) {
		r.Samples[row+" stock"], which = free, "second"
	}
	if len(bound)+len(free) > 0 {
		r.note(row, "stock was tried with at most 5,000 pending tuples (median %.0f/s) and with any number (%.0f/s); the table has the %s",
			report.Median(bound), report.Median(free), which)
	}
}

func measureGoWorkers(ctx context.Context, r *Run) error {
	var bundle *rig.Bundle
	if err := r.Lock.Hold(ctx, func() (err error) {
		bundle, err = r.Site.NewBundle(ctx)
		return err
	}); err != nil {
		return err
	}
	var faults []error
	for rep := range r.WorkerReps {
		for _, kind := range []rig.Kind{rig.Stock, rig.Gust} {
			if r.skips(kind) {
				continue
			}
			c, err := r.Site.NewCluster(kind, "goworkers-"+string(kind), rig.Shape{Slots: 2})
			if err != nil {
				return err
			}
			s := &side{Run: r, Cluster: c}
			// What did not work does not keep the rest from being measured.
			faults = append(faults, s.turn(ctx, func(ctx context.Context) error { return s.loads(ctx, bundle, rep) }))
			if ctx.Err() != nil {
				return ctx.Err()
			}
		}
	}
	r.takeBetter("acked-two")
	return errors.Join(faults...)
}

// loads runs each load that a wanted row needs. One that fails does not keep the others from running.
func (s *side) loads(ctx context.Context, b *rig.Bundle, rep int) error {
	var faults []error
	for _, l := range loads() {
		wanted := slices.ContainsFunc(l.rows, func(id string) bool { return s.Wanted[id] })
		if !wanted || l.only != "" && l.only != sideOf(s.Kind) {
			continue
		}
		if err := s.load(ctx, b, l, rep); err != nil {
			err = fmt.Errorf("run %d: %s: %s: %w", rep+1, s.Kind, l.name, err)
			s.Say("%v", err)
			faults = append(faults, err)
		}
		if ctx.Err() != nil {
			break
		}
	}
	return errors.Join(faults...)
}

// load runs one topology: submit, warm up, measure, kill.
func (s *side) load(ctx context.Context, b *rig.Bundle, l load, rep int) (err error) {
	name := fmt.Sprintf("%s-%d", l.name, rep)
	conf, err := l.confOf(s.Run, s.Kind, s.Cluster, name)
	if err != nil {
		return err
	}
	jar := b.Java
	if s.Kind.IsGust() {
		jar = b.Go
	}
	location, err := upload(ctx, s.nimbus, jar)
	if err != nil {
		return err
	}
	options := &storm.SubmitOptions{InitialStatus: storm.TopologyInitialStatus_ACTIVE}
	if err := s.nimbus.SubmitTopologyWithOpts(ctx, name, location, conf, l.topology(s.Kind, b), options); err != nil {
		return fmt.Errorf("submit: %w", err)
	}
	defer func() {
		err = errors.Join(err, kill(context.WithoutCancel(ctx), s.Cluster, s.nimbus, name))
	}()
	w := &work{side: s, load: l, rep: rep, name: name}
	if err := w.awaitStart(ctx); err != nil {
		return err
	}
	if err := pause(ctx, s.WarmUp); err != nil {
		return err
	}
	return w.measure(ctx)
}

// work is a load that runs.
type work struct {
	*side

	load load
	rep  int
	name string
	pids []int // of its workers
}

// awaitStart waits until all that will run runs. It fails unless the spouts and sinks are in as many processes as the load has workers.
func (w *work) awaitStart(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	var sinks []rig.Ledger
	if err := testbed.Await(ctx, "the tasks of "+w.name, 25*time.Millisecond, func() (bool, error) {
		spouts, err := w.Ledgers(w.name, spoutID)
		if err != nil || len(spouts) < int(w.load.spouts) {
			return false, err
		}
		if sinks, err = w.Ledgers(w.name, sinkID); err != nil || len(sinks) < int(w.load.sinks) {
			return false, err
		}
		w.pids = nil
		for _, l := range slices.Concat(spouts, sinks) {
			if !slices.Contains(w.pids, l.PID) {
				w.pids = append(w.pids, l.PID)
			}
		}
		if len(sinks) == 0 {
			return len(spouts[0].Marks) > 0, nil
		}
		return w.load.counted == "" || len(sinks[0].Marks) > 0, nil
	}); err != nil {
		return err
	}
	if len(w.pids) != w.load.workers {
		return fmt.Errorf("spout and bolt are in the processes %v, which are not %d", w.pids, w.load.workers)
	}
	return nil
}
