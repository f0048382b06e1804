// SPDX-License-Identifier: Apache-2.0

// This file runs the Yahoo Streaming Benchmark on a cluster, and measures its rate and its latency.

package measure

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/flow"
	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	flowProgram = "bench/flowprogram"
	latency     = "latency"
	oneWorker   = "YSB on one worker"
	twoWorkers  = "YSB on two workers"
	withReplica = "1 million keys with a replica"
	// settling is the time at the start of a paced job that is not measured.
	settling = 2 * time.Second
)

func flowClusterRows() []report.Row {
	return []report.Row{{
		ID: "flow-two-workers", Title: "events of YSB on two workers", Gust: twoWorkers, Stock: oneWorker, Beside: "one worker",
		Unit: report.PerSecond, Factor: 0.85, Target: "at least 0.85 times",
	}, {
		ID: "flow-keys-replica", Title: "events counted for 1 million keys, with a replica of the state", Gust: withReplica,
		Stock: millionKeys().name + byFlink, Beside: "Flink", Unit: report.PerSecond, Factor: 2, Target: "at least 2 times",
	}, {
		ID: "flow-latency", Title: "from the last event of a window until its result, YSB at half load, p99", Gust: latency + byGust,
		Stock: latency + byFlink, Beside: "Flink", Unit: report.Seconds, Alone: true, Factor: 0.01, Target: "at most 10 ms",
	}}
}

// running is a job on a cluster.
type running struct {
	*rig.Cluster
	job flow.Job
	// origin is the moment of the event time 0.
	origin time.Time
}

// onCluster starts a job on a new cluster. With two supervisors, it first waits until all state has a replica.
func (f *flows) onCluster(ctx context.Context, supervisors int, job flow.Job, do func(context.Context, *running) error) error {
	program, err := f.programs.Go(ctx, flowProgram)
	if err != nil {
		return err
	}
	shape := rig.Shape{
		Slots: job.Workers, Hosts: []string{"localhost", "127.0.0.2"}[:supervisors], Conf: []string{"gust.worker.cds.enabled: false"},
	}
	return f.with(ctx, rig.Three, shape, func(c *rig.Cluster) error {
		ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
		defer cancel()
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		job.Dir = c.Out()
		settings, err := json.Marshal(job)
		if err != nil {
			return fmt.Errorf("encode the job: %w", err)
		}
		if err := c.SubmitProgram(ctx, program, flow.Variable+"="+string(settings)); err != nil {
			return err
		}
		if err := testbed.Await(ctx, "the sources", 50*time.Millisecond, func() (bool, error) { return job.Ready(), nil }); err != nil {
			return err
		}
		if supervisors > 1 {
			if err := awaitReplicas(ctx, c); err != nil {
				return err
			}
		}
		origin, err := job.Start()
		if err != nil {
			return err
		}
		return do(ctx, &running{c, job, origin})
	})
}

func awaitReplicas(ctx context.Context, c *rig.Cluster) error {
	state, err := c.State(ctx)
	if err != nil {
		return err
	}
	defer state.Close()
	return testbed.Await(ctx, "a replica of each state", 100*time.Millisecond, func() (bool, error) {
		records, _, err := statestore.New(state).Records(ctx)
		lacking := func(r statestore.Record) bool { return len(slices.Concat(r.Config.Copies...)) == 0 }
		return len(records) > 0 && !slices.ContainsFunc(records, lacking), err
	})
}

// now returns the time since the origin.
func (j *running) now() time.Duration { return time.Since(j.origin) }

// until waits for a time since the origin.
func (j *running) until(ctx context.Context, t time.Duration) error { return pause(ctx, t-j.now()) }

// await returns all arrivals when they satisfy a condition.
func (j *running) await(ctx context.Context, what string, holds func([]flow.Arrival) bool) (all []flow.Arrival, err error) {
	err = testbed.Await(ctx, what, 200*time.Millisecond, func() (bool, error) {
		all, err = flow.Arrivals(j.job.Dir)
		return holds(all), err
	})
	return all, err
}

// finish waits for all results, and checks that their values add up to the number of events that count.
func (j *running) finish(ctx context.Context, total int64) ([]flow.Arrival, error) {
	var sum int64
	all, err := j.await(ctx, "all results", func(all []flow.Arrival) bool {
		sum = 0
		for _, a := range all {
			sum += a.Sum
		}
		return sum >= total
	})
	if err == nil && sum != total {
		err = fmt.Errorf("the results add up to %d instead of %d", sum, total)
	}
	return all, err
}

// workerCPU returns the CPU time of the workers, and that of the daemons, which include the state servers.
func (j *running) workerCPU() (time.Duration, error) {
	workers, err := j.Workers()
	if err != nil {
		return 0, err
	}
	return rig.CPU(append(workers, j.Daemons()...)...)
}

func (f *flows) clusterRates(ctx context.Context) error {
	for _, run := range []struct {
		series string
		count
		workers, supervisors int
	}{{oneWorker, ysb(), 1, 1}, {twoWorkers, ysb(), 2, 1}, {withReplica, millionKeys(), 1, 2}} {
		if !f.needs(run.series) {
			continue
		}
		job := flow.Job{Workers: run.workers, Replicas: 1, Sources: 2, Keys: run.keys}
		s := sampling{least: f.scaled(run.events), first: f.sizeOf(run.series, run.name+byGust)}
		o, err := s.take(func(events int64) (rig.Outcome, error) {
			job.Each = events / 2
			return f.runToEnd(ctx, run.supervisors, job)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", run.series, err)
		}
		f.addRate(run.series, o)
	}
	return nil
}

// runToEnd measures a job from its first event to its last result.
func (f *flows) runToEnd(ctx context.Context, supervisors int, job flow.Job) (o rig.Outcome, err error) {
	total := job.Total()
	err = f.onCluster(ctx, supervisors, job, func(ctx context.Context, j *running) error {
		before, err := j.workerCPU()
		if err != nil {
			return err
		}
		all, err := j.finish(ctx, total)
		if err != nil {
			return err
		}
		after, err := j.workerCPU()
		o = rig.Outcome{Seconds: all[len(all)-1].At.Seconds(), CPUSeconds: (after - before).Seconds()}
		return err
	})
	return o, err
}

// latency runs each engine at half of the rate that it has reached in this run, with windows of 100 ms.
func (f *flows) latency(ctx context.Context) error {
	for _, engine := range []string{byGust, byFlink} {
		rates := f.Samples[ysb().name+engine]
		if !f.needs(latency+engine) || len(rates) == 0 {
			continue
		}
		length := settling + time.Duration(f.scaled(30_000))*time.Millisecond
		job := flow.Job{Workers: 1, Replicas: 1, Sources: 2, Keys: ysb().keys, Window: 100 * time.Millisecond}
		job.Pace = int64(report.Median(rates) / 2 / 1000 / float64(job.Sources))
		job.Each = job.Pace * length.Milliseconds()
		all, err := f.paced(ctx, engine, job, length)
		if err != nil {
			return err
		}
		var delays []time.Duration
		for _, a := range all {
			if a.End > settling && a.End < length { // the last window fires when the input ends
				delays = append(delays, slices.Repeat([]time.Duration{a.At - a.End}, int(a.Results))...)
			}
		}
		if slices.Sort(delays); len(delays) == 0 {
			return fmt.Errorf("%s has no results", latency+engine)
		}
		f.Samples.AddTime(latency+engine, delays[len(delays)*99/100])
		f.Say("%s at %d events/ms: median %v, p99 %v", latency+engine, job.Pace*int64(job.Sources), delays[len(delays)/2], delays[len(delays)*99/100])
	}
	return nil
}

func (f *flows) paced(ctx context.Context, engine string, job flow.Job, length time.Duration) (all []flow.Arrival, err error) {
	if engine == byFlink {
		// Flink's default garbage collector has the shorter pauses.
		if err := f.inJVM(ctx, "FlinkYsb", []string{"-Xms1g", "-Xmx1g", "-XX:+UseG1GC"}, func(run rig.Job) (err error) {
			if _, err = run("paced", job.Pace*f.WarmUp.Milliseconds()*int64(job.Sources), job.Keys, job.Pace); err == nil {
				_, err = run("paced", job.Each*int64(job.Sources), job.Keys, job.Pace)
			}
			return err
		}); err != nil {
			return nil, err
		}
		return flow.Arrivals(f.programs.Dir)
	}
	total := job.Total()
	err = f.onCluster(ctx, 1, job, func(ctx context.Context, j *running) (err error) {
		if err = j.until(ctx, length); err == nil {
			all, err = j.finish(ctx, total)
		}
		return err
	})
	return all, err
}
