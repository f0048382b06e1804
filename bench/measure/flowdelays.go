// SPDX-License-Identifier: Apache-2.0

// This file measures how late a dataflow's results are: in normal operation beside Flink, and when a machine is lost.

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
	"github.com/gust-stream/gust/bench/rig"
)

const (
	flowDelay    = "flow-delay"
	flowDelay99  = "flow-delay-p99"
	flowReplicas = "flow-replicas"
	// byLocalFlink ends the series of Flink in one task manager, where no record crosses a connection.
	byLocalFlink = byFlink + " in one task manager"

	// delayPace is the events of each of two sources in a millisecond. It is a multiple of the batch of Flink's source.
	delayPace    = 512
	delayWindow  = 100 * time.Millisecond
	delaySampled = 30 * time.Second
	// afterLoss is how long results are watched after a machine is lost. It covers the recovery of the lost replica.
	afterLoss = 20 * time.Second
)

func flowDelayRows() []report.Row {
	row := func(id, title string) report.Row {
		return report.Row{ID: id, Title: title, Gust: id + byGust, Stock: id + byFlink, Beside: "Flink", Unit: report.Seconds, Factor: 1, Target: "below Flink's"}
	}
	local := func(id, title string) report.Row {
		return report.Row{ID: id + "-local", Title: title, Gust: id + byGust, Stock: id + byLocalFlink, Beside: "Flink", Unit: report.Seconds}
	}
	return []report.Row{
		row(flowDelay, "from a window's last event to its result, at a million events a second on two workers, median"),
		row(flowDelay99, "the same, 99th percentile"),
		local(flowDelay, "that median against Flink in one task manager"),
		local(flowDelay99, "the same, 99th percentile"),
		timeLimit(flowReplicas, "longest gap in the results of a dataflow with two replicas when a machine is lost", "one replica", 0.5),
	}
}

func pacedYSB(workers, replicas int) flow.Job {
	return flow.Job{Workers: workers, Replicas: replicas, Sources: 2, Each: math.MaxInt64, Keys: ysb().keys, Pace: delayPace, Punctual: true, Window: delayWindow}
}

func (f *flows) delays(ctx context.Context) error {
	if f.needsDelays(byGust) {
		if err := f.onCluster(ctx, pacedYSB(2, 1), nil, f.ownDelays); err != nil {
			return err
		}
	}
	for i, engine := range []string{byLocalFlink, byFlink} {
		if !f.needsDelays(engine) {
			continue
		}
		measure := func(job rig.Job) error { return f.flinkDelays(job, engine, i+1) }
		if err := f.inJVM(ctx, "FlinkDelay", []string{"-Xms4g", "-Xmx4g"}, measure); err != nil {
			return err
		}
	}
	return nil
}

func (f *flows) needsDelays(engine string) bool {
	return f.needs(flowDelay+engine) || f.needs(flowDelay99+engine)
}

func (f *flows) addDelays(engine string, median, p99 time.Duration) {
	f.Samples.AddTime(flowDelay+engine, median)
	f.Samples.AddTime(flowDelay99+engine, p99)
	f.Say("%s: %v, and %v at the 99th percentile", flowDelay+engine, median, p99)
}

func (f *flows) ownDelays(ctx context.Context, j *running) error {
	end := settling + delaySampled
	if err := j.until(ctx, end); err != nil {
		return err
	}
	all, _, err := j.after(ctx, end)
	if err != nil {
		return err
	}
	var delays []time.Duration
	for _, a := range all {
		if a.End > settling && a.End <= end {
			lastEvent := a.End - time.Millisecond
			delays = append(delays, slices.Repeat([]time.Duration{a.At - lastEvent}, int(a.Results))...)
		}
	}
	slices.Sort(delays)
	f.addDelays(byGust, delays[len(delays)/2], percentile99(delays))
	return nil
}

// flinkDelays tries the two shortest buffer timeouts after a warm-up, and gives Flink the better result for each figure.
func (f *flows) flinkDelays(job rig.Job, engine string, taskManagers int) error {
	var medians, p99s []time.Duration
	if _, err := job(f.WarmUp.Milliseconds(), 0, delayPace, 1, taskManagers); err != nil {
		return err
	}
	for _, timeoutMillis := range []int{0, 1} {
		o, err := job(delaySampled.Milliseconds(), settling.Milliseconds(), delayPace, timeoutMillis, taskManagers)
		if err != nil {
			return err
		}
		var median, p99 time.Duration
		if _, err := fmt.Sscanf(o.Result, "delays %d %d", &median, &p99); err != nil {
			return fmt.Errorf("read the line %q: %w", o.Result, err)
		}
		f.Say("Flink with a buffer timeout of %d ms: %v and %v", timeoutMillis, median, p99)
		medians = append(medians, median)
		p99s = append(p99s, p99)
	}
	f.addDelays(engine, slices.Min(medians), slices.Min(p99s))
	return nil
}

func (f *flows) replicas(ctx context.Context) error {
	if !f.needs(flowReplicas) {
		return nil
	}
	for i, series := range []string{without(flowReplicas), flowReplicas} {
		err := f.onCluster(ctx, pacedYSB(1, i+1), fourHosts(), func(ctx context.Context, j *running) error {
			gap, err := loseMachine(ctx, j)
			if err == nil {
				f.Samples.AddTime(series, gap)
				f.Say("%s: %v", series, gap)
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("%s: %w", series, err)
		}
	}
	return nil
}

// loseMachine kills a worker and its supervisor, and returns the longest time between the first results of two windows.
func loseMachine(ctx context.Context, j *running) (time.Duration, error) {
	if err := errors.Join(awaitReplicas(ctx, j.Cluster), pause(ctx, chainSettles)); err != nil {
		return 0, err
	}
	victim, err := lastWorker(j.Cluster)
	if err != nil {
		return 0, err
	}
	lost := j.now()
	if err := errors.Join(j.KillSupervisor(slices.Index(fourHosts(), j.HostOf(victim))), victim.Kill(), pause(ctx, afterLoss)); err != nil {
		return 0, err
	}
	all, _, err := j.after(ctx, lost+afterLoss)
	return longestGap(all, lost), err
}

// longestGap ignores the results that a replica or a replay repeats.
func longestGap(all []flow.Arrival, since time.Duration) (longest time.Duration) {
	var newest flow.Arrival
	for _, a := range all {
		if a.End <= newest.End {
			continue
		}
		if a.At > since {
			longest = max(longest, a.At-newest.At)
		}
		newest = a
	}
	return longest
}
