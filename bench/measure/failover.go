// SPDX-License-Identifier: Apache-2.0

// This file measures the loss of a machine: its supervisor and its worker die
// at once, and another supervisor has to take over.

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
)

const (
	// launched is longer than nimbus.task.launch.secs, for which stock takes
	// an executor as alive after it was assigned, whatever it says.
	launched = 125 * time.Second
	// young is how long an assignment is old when it is measured young.
	young = 15 * time.Second
	// takeOver bounds the wait for the other supervisor.
	takeOver = 4 * time.Minute
)

func failover() Group {
	const title = "kill -9 of a supervisor and its worker until another supervisor's worker acks"
	return Group{
		ID:   "failover",
		Name: "failover",
		Rows: []report.Row{
			{
				ID: "failover", Title: title, Stock: "failover stock", Gust: "failover gust",
				Unit: report.Seconds, Factor: 1.0 / 4, Target: "at most 1/4",
			},
			{
				ID: "failover-young", Title: title + ", assigned less than 120 s ago", Stock: "failover-young stock", Gust: "failover-young gust",
				Unit: report.Seconds, Factor: 1.0 / 12, Target: "at most 1/12",
			},
		},
		Measure: measureFailover,
	}
}

// loss is one way to lose a supervisor.
type loss struct {
	row  string
	kind rig.Kind
	age  time.Duration // of the assignment
	reps int
}

func measureFailover(ctx context.Context, r *Run) error {
	if err := r.recordTopology(ctx); err != nil {
		return err
	}
	for _, l := range []loss{
		{"failover", rig.Stock, launched, r.LongReps},
		{"failover", rig.Three, launched, r.LongReps},
		{"failover-young", rig.Stock, young, r.LongReps},
		{"failover-young", rig.Three, young, r.Reps},
	} {
		if r.skips(l.kind) || !r.Wanted[l.row] {
			continue
		}
		for rep := range l.reps {
			if err := r.lose(ctx, l, rep); err != nil {
				return err
			}
		}
	}
	r.note("failover", "the worker had been assigned %.0f s before; two supervisors on this machine, each with a host name and folders of its own",
		launched.Seconds())
	return nil
}

// lose measures one loss.
func (r *Run) lose(ctx context.Context, l loss, rep int) error {
	shape := rig.Shape{Slots: 1, Hosts: []string{"localhost", "127.0.0.2"}}
	return r.with(ctx, l.kind, shape, func(c *rig.Cluster) (failure error) {
		defer func() {
			failure = errors.Join(failure, c.SaveLogs(ctx, fmt.Sprintf("%s-%s-%d", l.row, sideOf(l.kind), rep+1), failure != nil))
		}()
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		nimbus, err := c.Client(ctx)
		if err != nil {
			return err
		}
		err = r.submit(ctx, c, nimbus, "moved")
		if err := errors.Join(err, nimbus.Close()); err != nil {
			return err
		}
		assigned := time.Now()
		limited, cancel := context.WithTimeout(ctx, stepLimit)
		defer cancel()
		before, err := c.AwaitAck(limited, "moved", time.Time{})
		if err != nil {
			return err
		}
		if err := pause(ctx, l.age-time.Since(assigned)); err != nil {
			return err
		}
		took, err := moveAway(ctx, c, "moved", before)
		if err != nil {
			return err
		}
		r.Samples.AddTime(l.row+" "+sideOf(l.kind), took)
		r.Say("run %d: %s: %s: acked by the other supervisor's worker after %.2f s", rep+1, l.kind, l.row, took.Seconds())
		return nil
	})
}

// moveAway kills the supervisor that has the worker, and the worker, and gives
// the time until the other supervisor's worker acks, by the ledgers in that directory.
func moveAway(ctx context.Context, c *rig.Cluster, ledgers string, before rig.Stamp) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, takeOver)
	defer cancel()
	for node := range c.Supervisors() {
		pids, err := c.WorkersOf(node)
		if err != nil {
			return 0, err
		}
		if len(pids) != 1 || pids[0] != before.PID {
			continue
		}
		began := time.Now()
		if err := errors.Join(c.KillSupervisor(node), testbed.Kill(before.PID)); err != nil {
			return 0, err
		}
		after, err := c.AwaitAck(ctx, ledgers, began)
		if err != nil {
			return 0, err
		}
		for other := range c.Supervisors() {
			if pids, err := c.WorkersOf(other); err != nil || other != node && slices.Equal(pids, []int{after.PID}) {
				return after.First.Sub(began), err
			}
		}
		return 0, fmt.Errorf("worker %d acked, which is no other supervisor's", after.PID)
	}
	return 0, fmt.Errorf("no supervisor has the worker %d", before.PID)
}
