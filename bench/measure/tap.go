// SPDX-License-Identifier: Apache-2.0

// This file measures what gust tap costs a topology.

package measure

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/control/tap"
)

const (
	tapJava, tapFast, tapGo = "tap-java", "tap-fast", "tap-go"
	// tapOpen ends the series that are measured during taps.
	tapOpen = "-open"
)

func taps() Group {
	open := func(id, side, worker string) report.Row {
		return report.Row{
			ID: id + tapOpen, Title: "rate of " + worker + " with a tap open", Stock: id + " " + side, Beside: "closed", Gust: id + tapOpen + " " + side,
			Unit: report.PerSecond, Factor: 0.9, Target: "at least 0.9",
		}
	}
	return Group{ID: "tap", Name: "sampling tuples", Measure: measureTaps, Rows: []report.Row{
		{
			ID: "tap-closed", Title: "rate of a Java worker with its tap closed, beside one that cannot be tapped", Stock: tapJava + " stock",
			Gust: tapJava + " tappable", Unit: report.PerSecond, Factor: 0.99, Target: "at least 0.99",
		},
		open(tapJava, "tappable", "a Java worker"), open(tapFast, "fast", "a Java worker on the fast path"), open(tapGo, "gust", "a Go worker"),
	}}
}

func measureTaps(ctx context.Context, r *Run) error {
	var errs []error
	if r.Wanted["tap-closed"] || r.Wanted[tapJava+tapOpen] {
		errs = append(errs, r.tapJava(ctx, tapJava, &workerSide{name: "tappable", conf: []string{"gust.worker.java.tap=true"}}, r.Wanted["tap-closed"]))
	}
	if r.Wanted[tapFast+tapOpen] {
		errs = append(errs, r.tapJava(ctx, tapFast, &workerSide{name: "fast", conf: []string{"gust.worker.java.fast=true"}}, false))
	}
	if r.Wanted[tapGo+tapOpen] {
		errs = append(errs, r.onGoWorker(ctx, load{name: tapGo, spouts: 1, sinks: 1, workers: 1, pending: flatBound, counted: spoutID}))
	}
	return errors.Join(errs...)
}

// onGoWorker runs one load on a cluster of its own.
func (r *Run) onGoWorker(ctx context.Context, l load, conf ...string) error {
	return r.with(ctx, rig.Gust, rig.Shape{Slots: 2, Conf: conf}, func(c *rig.Cluster) error {
		bundle, err := r.Site.NewBundle(ctx)
		if err != nil {
			return err
		}
		s := &side{Run: r, Cluster: c}
		return s.started(ctx, func(ctx context.Context) error { return s.load(ctx, bundle, l, 0) })
	})
}

// tapJava alternates samples of one JVM with its tap open and closed, and of Storm's plain worker if that is wanted.
func (r *Run) tapJava(ctx context.Context, id string, tapped *workerSide, withStock bool) error {
	job, stock := fastJob{id: id, main: fieldsMain, ledger: spoutID}, &workerSide{name: "stock"}
	open := job
	open.id += tapOpen
	return r.with(ctx, rig.Three, freezable(2), func(c *rig.Cluster) error {
		_, err := c.Start(ctx)
		if err == nil && withStock {
			err = r.warmUpSide(ctx, c, job, stock)
		}
		if err == nil {
			err = r.warmUpSide(ctx, c, job, tapped)
		}
		for rep := 0; rep < r.Reps && err == nil; rep++ {
			err = errors.Join(tapped.signal(syscall.SIGCONT), whileTapped(ctx, c, tapped.name, func() error { return r.sampleSide(ctx, c, open, tapped) }))
			if err == nil && withStock {
				err = r.sampleSide(ctx, c, job, stock)
			}
			if err == nil {
				err = r.sampleSide(ctx, c, job, tapped)
			}
		}
		return err
	})
}

func (w *work) tapGo(ctx context.Context) error {
	sample := func(series string) error {
		from := time.Now()
		if err := pause(ctx, fastSample); err != nil {
			return err
		}
		rate, _, err := rateOfTasks(w.Cluster, w.name, spoutID, from, time.Now())
		if err == nil {
			w.Samples.Add(series+" gust", rate)
			w.Say("%s: %.0f a second", series, rate)
		}
		return err
	}
	for range w.Reps {
		if err := errors.Join(whileTapped(ctx, w.Cluster, w.name, func() error { return sample(tapGo + tapOpen) }), sample(tapGo)); err != nil {
			return err
		}
	}
	return nil
}

// whileTapped takes the largest sample of the spout once a second, as gust tap --follow can, while measure runs.
func whileTapped(ctx context.Context, c *rig.Cluster, topology string, measure func() error) error {
	nimbus, err := c.Client(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = nimbus.Close() }() // the outcome is already known
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	outcome := make(chan error)
	go func() {
		request, tuples := tap.Request{Topology: topology, Query: tap.Query{Component: spoutID, Count: tap.MaxCount}}, 0
		var err error
		for ctx.Err() == nil {
			next := time.Now().Add(time.Second)
			var sample tap.Sample
			if sample, err = tap.Call().Ask(ctx, nimbus.NimbusClient, request); err == nil {
				tuples += len(sample.Tuples)
			}
			_ = pause(ctx, time.Until(next)) // the loop ends with ctx
		}
		if tuples < 3*tap.MaxCount {
			outcome <- errors.Join(fmt.Errorf("the taps have got only %d tuples", tuples), err)
		}
		close(outcome)
	}()
	err = measure()
	cancel()
	return errors.Join(err, <-outcome)
}
