// SPDX-License-Identifier: Apache-2.0

// This file measures a rebalance that changes the executors of one Java worker out of four.

package measure

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// rebalanced names the topology, and the row whose spout has no bound on its pending tuples.
	rebalanced        = "rebalance"
	rebalancedPending = "rebalance-pending"
	// rebalanceSpan is how long acks are watched after a rebalance. It covers two message timeouts and a start.
	rebalanceSpan = 70 * time.Second
)

func rebalances() Group {
	const title = "rebalance without a wait that changes one Java worker of four: longest time without an ack"
	row := func(id, title string, factor float64, target string) report.Row {
		return report.Row{ID: id, Title: title, Stock: id + " stock", Gust: id + " gust", Unit: report.Seconds, Factor: factor, Target: target}
	}
	flowing := row(rebalanced, title, 1, "under 1 s: tuples keep flowing through the other three")
	flowing.Alone = true
	return Group{
		ID: "rebalances", Name: "rebalance", Measure: measureRebalances,
		Rows: []report.Row{flowing, row(rebalancedPending, title+", with topology.max.spout.pending", 0, "")},
	}
}

func measureRebalances(ctx context.Context, r *Run) error {
	if err := r.recordTopology(ctx); err != nil {
		return err
	}
	for _, id := range []string{rebalanced, rebalancedPending} {
		for _, kind := range []rig.Kind{rig.Stock, rig.Three} {
			for rep := 0; rep < r.LongReps && r.Wanted[id] && !r.skips(kind); rep++ {
				err := r.with(ctx, kind, rig.Shape{Slots: 5}, func(c *rig.Cluster) error { return r.rebalanceOnce(ctx, c, id) })
				if err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// submitFourWorkers submits the bench topology with eight executors. The bolt has seven tasks on six of them, so a seventh executor
// splits one, which shares its worker with neither the spout nor the acker.
func (r *Run) submitFourWorkers(ctx context.Context, c *rig.Cluster, id string) error {
	nimbus, err := c.Client(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = nimbus.Close() }() // the outcome is already known
	location, err := upload(ctx, nimbus, r.Site.Jar)
	if err != nil {
		return err
	}
	topology, bolt, common := *r.topology, *r.topology.Bolts["pass"], *r.topology.Bolts["pass"].Common
	common.ParallelismHint, common.JSONConf, bolt.Common = new(int32(6)), new(`{"topology.tasks": 7}`), &common
	topology.Bolts = maps.Clone(topology.Bolts)
	topology.Bolts["pass"] = &bolt
	pending := ""
	if id == rebalancedPending {
		pending = `"topology.max.spout.pending": 100,`
	}
	conf := fmt.Sprintf(`{%s "topology.workers": 4, "topology.acker.executors": 1, "topology.disable.loadaware.messaging": true, "compat.out": %q}`, pending, c.Out())
	return nimbus.SubmitTopology(ctx, rebalanced, location, conf, &topology)
}

func (r *Run) rebalanceOnce(ctx context.Context, c *rig.Cluster, id string) error {
	if _, err := c.Start(ctx); err != nil {
		return err
	}
	if err := r.submitFourWorkers(ctx, c, id); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	if _, err := c.AwaitAck(limited, rebalanced, time.Time{}); err != nil {
		return err
	}
	if err := pause(ctx, settledJava); err != nil {
		return err
	}
	before, err := c.Workers()
	if err != nil {
		return err
	}
	nimbus, err := c.Client(ctx)
	if err != nil {
		return err
	}
	began := time.Now()
	err = nimbus.Rebalance(ctx, rebalanced, &storm.RebalanceOptions{WaitSecs: new(int32), NumExecutors: map[string]int32{"pass": 7}})
	if err := errors.Join(err, nimbus.Close()); err != nil {
		return err
	}
	if err := pause(ctx, rebalanceSpan); err != nil {
		return err
	}
	gap, err := longestGap(c, began, time.Now())
	after, err2 := c.Workers()
	if err := errors.Join(err, err2); err != nil {
		return err
	}
	stayed := len(slices.DeleteFunc(after, func(pid int) bool { return !slices.Contains(before, pid) }))
	if c.Kind.IsGust() && stayed != 3 {
		return fmt.Errorf("%d of the %d workers have stayed, not 3", stayed, len(before))
	}
	r.Samples.AddTime(id+" "+sideOf(c.Kind), gap)
	r.Say("%s: %s: %d of %d workers stayed; no ack for %.2f s", c.Kind, id, stayed, len(before), gap.Seconds())
	return nil
}

// longestGap returns the longest time between from and to in which no incarnation of the spout got an ack.
func longestGap(c *rig.Cluster, from, to time.Time) (gap time.Duration, err error) {
	ledgers, err := c.Ledgers(rebalanced, "")
	acks := []time.Time{from, to}
	for _, l := range ledgers {
		for _, m := range l.Marks {
			if m.At.After(from) && m.At.Before(to) {
				acks = append(acks, m.At)
			}
		}
	}
	slices.SortFunc(acks, time.Time.Compare)
	for i := range acks[1:] {
		gap = max(gap, acks[i+1].Sub(acks[i]))
	}
	return gap, err
}
