// SPDX-License-Identifier: Apache-2.0

// This file measures how long a dataflow's results stop when a worker is killed, a key group moves, or a machine is lost.

package measure

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/flow"
	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	flowKill = "flow-kill"
	flowMove = "flow-move"
	flowLoss = "flow-loss"
	// disturbAt is halfway between two checkpoints.
	disturbAt = settling + 500*time.Millisecond
	// aftermath is how long the results are watched after a move or a loss.
	aftermath = 2 * time.Second
)

func flowFaultRows() []report.Row {
	row := func(id, title string, limit time.Duration) report.Row {
		return report.Row{ID: id, Title: title, Gust: id, Unit: report.Seconds, Factor: limit.Seconds(), Target: fmt.Sprint("at most ", limit)}
	}
	return []report.Row{
		row(flowKill, "kill -9 of a dataflow's worker until the next result", time.Second),
		row(flowMove, "longest pause of the results when a key group moves to another worker", 200*time.Millisecond),
		row(flowLoss, "longest pause of the results when one of two replicas loses its machine", 100*time.Millisecond),
	}
}

func (f *flows) faults(ctx context.Context) (failures error) {
	for _, fault := range []struct {
		id                             string
		supervisors, workers, replicas int
		window                         time.Duration
		measure                        func(context.Context, *running) (time.Duration, error)
	}{
		{flowKill, 1, 2, 1, 100 * time.Millisecond, killWorker},
		{flowMove, 2, 2, 1, 10 * time.Millisecond, moveKeyGroup},
		{flowLoss, 2, 1, 2, 10 * time.Millisecond, loseMachine},
	} {
		if !f.needs(fault.id) {
			continue
		}
		job := flow.Job{
			Workers: fault.workers, Replicas: fault.replicas, Sources: 2, Each: math.MaxInt64, Keys: ysb().keys, Pace: 1000, Window: fault.window,
		}
		if err := f.onCluster(ctx, fault.supervisors, job, func(ctx context.Context, j *running) error {
			if err := j.until(ctx, disturbAt); err != nil {
				return err
			}
			took, err := fault.measure(ctx, j)
			if err == nil {
				f.Samples.AddTime(fault.id, took)
				f.Say("%s: %v", fault.id, took)
			}
			return err
		}); err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s: %w", fault.id, err))
		}
	}
	return failures
}

// after returns all arrivals as soon as one of them is for a window that ends after t, and the index of the first such.
func (j *running) after(ctx context.Context, t time.Duration) (all []flow.Arrival, first int, err error) {
	all, err = j.await(ctx, "further results", func(all []flow.Arrival) bool {
		first = slices.IndexFunc(all, func(a flow.Arrival) bool { return a.End > t })
		return first >= 0
	})
	return all, first, err
}

// killWorker returns the time until the first result of a window that was open at the kill, so it includes the replay.
func killWorker(ctx context.Context, j *running) (time.Duration, error) {
	workers, err := j.Workers()
	if err != nil || len(workers) != j.job.Workers {
		return 0, errors.Join(err, fmt.Errorf("found %d workers", len(workers)))
	}
	if err := testbed.Kill(workers[0]); err != nil {
		return 0, err
	}
	killed := j.now()
	all, first, err := j.after(ctx, killed)
	if err != nil {
		return 0, err
	}
	return all[first].At - killed, nil
}

// moveKeyGroup fails if a worker restarts or a result is written twice.
func moveKeyGroup(ctx context.Context, j *running) (time.Duration, error) {
	before, err := j.Workers()
	if err != nil {
		return 0, err
	}
	asked := j.now()
	if err := j.askForMove(ctx); err != nil {
		return 0, err
	}
	end := j.now() + aftermath
	all, _, err := j.after(ctx, end)
	if err != nil {
		return 0, err
	}
	if after, err := j.Workers(); err != nil || !slices.Equal(before, after) {
		return 0, errors.Join(err, fmt.Errorf("the workers %v have become %v", before, after))
	}
	results := map[time.Duration]int64{}
	for _, a := range all {
		if results[a.End] += a.Results; results[a.End] > j.job.Keys {
			return 0, fmt.Errorf("the window that ends at %v was replayed", a.End)
		}
	}
	return longestPause(all, j.job.Keys, asked), nil
}

func (j *running) askForMove(ctx context.Context) error {
	nimbus, err := j.Client(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = nimbus.Close() }() // it has answered
	info, err := nimbus.GetTopologyInfoByName(ctx, "ysb")
	if err != nil {
		return fmt.Errorf("list the key groups: %w", err)
	}
	at := slices.IndexFunc(info.Executors, func(e *storm.ExecutorSummary) bool { return e.ComponentID == "counts" })
	if at < 0 {
		return errors.New("the job has no key groups")
	}
	_, err = move.Ask(ctx, nimbus.NimbusClient, move.Request{Topology: "ysb", Task: info.Executors[at].ExecutorInfo.TaskStart})
	return err
}

// loseMachine watches the results until long after Nimbus has noticed the loss.
func loseMachine(ctx context.Context, j *running) (time.Duration, error) {
	const detection = 6 * time.Second
	workers, err := j.GoWorkersOf(1)
	if err != nil || len(workers) != 1 {
		return 0, errors.Join(err, fmt.Errorf("the machine has %d workers instead of one", len(workers)))
	}
	lost := j.now()
	if err := errors.Join(j.KillSupervisor(1), testbed.Kill(workers[0]), j.until(ctx, lost+detection+aftermath)); err != nil {
		return 0, err
	}
	all, _, err := j.after(ctx, lost+detection+aftermath)
	return longestPause(all, j.job.Keys, lost), err
}

// longestPause returns the longest time, ending after from, in which no window reached the given number of results.
func longestPause(all []flow.Arrival, complete int64, from time.Duration) (longest time.Duration) {
	results := map[time.Duration]int64{}
	var last time.Duration
	for _, a := range all {
		before := results[a.End]
		if results[a.End] += a.Results; before < complete && before+a.Results >= complete {
			if a.At > from {
				longest = max(longest, a.At-last)
			}
			last = a.At
		}
	}
	return longest
}
