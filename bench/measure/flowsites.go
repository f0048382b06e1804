// SPDX-License-Identifier: Apache-2.0

// This file measures a dataflow over three sites. Every sample checks that the results add up to the events.

package measure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/flow"
	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

// The rows, which also name their series.
const (
	spreadBytes   = "flow-sites-bytes"
	spreadRate    = "flow-sites-rate"
	spreadLatency = "flow-sites-latency"
	spreadLocal   = "flow-sites-local"
	spreadCatchUp = "flow-sites-catch-up"
	spreadRecords = "flow-sites-records"
	compared      = " beside"
)

const (
	spreadHub = "asia"
	// spreadTrip is the round trip between any two sites. A global result is current if it is at most currentWithin after the end of its window.
	spreadTrip    = 100 * time.Millisecond
	currentWithin = time.Second + spreadTrip + 100*time.Millisecond
	// tenCheckpoints is the least length of a sample.
	tenCheckpoints = 10 * time.Second
	// spreadPace is the number of events of each site in a millisecond, where they follow the clock.
	spreadPace = 100
)

func spreadSites() []string { return []string{"eu", "us", spreadHub} }

func dataflowSites() Group {
	row := func(id, title string, unit report.Unit, factor float64, target, other string) report.Row {
		r := report.Row{ID: id, Title: title, Gust: id, Unit: unit, Factor: factor, Target: target, Beside: other}
		if other != "" {
			r.Stock = id + compared
		}
		return r
	}
	const s, rate = report.Seconds, report.PerSecond
	rows := []report.Row{
		row(spreadBytes, "bytes between three sites in 10 s of YSB", report.Bytes, 0.01, "at most 1/100", "the filtered events, compressed"),
		row(spreadRate, "events of YSB in three sites, over 10 Mbit/s", rate, 0.7, "at least 0.7 times", "one site"),
		row(spreadLatency, "from the end of a window until its global result, p99", s, currentWithin.Seconds(), "at most 1.2 s", ""),
		row(spreadLocal, "views in local results while the site is cut off for 60 s", rate, 0.95, "at least 0.95 times", "before the cut"),
		row(spreadCatchUp, "from the end of that cut until the global results are current", s, 5, "at most 5 s", ""),
		row(spreadRecords, "bits of records that cannot be combined, over 200 Mbit/s", rate, 0.85, "at least 0.85 times", "the line's rate"),
	}
	return Group{ID: "dataflow-sites", Name: "dataflows over several sites", Rows: rows, Measure: func(ctx context.Context, r *Run) (err error) {
		f := &flows{Run: r, programs: r.Site.NewFlowPrograms()}
		for _, part := range []struct {
			rows    []string
			measure func(context.Context) error
		}{
			{[]string{spreadBytes}, f.spreadBytes},
			{[]string{spreadRate}, f.spreadRate},
			{[]string{spreadLatency, spreadLocal, spreadCatchUp}, f.spreadCut},
			{[]string{spreadRecords}, f.spreadRecords},
		} {
			for rep := 0; rep < r.WorkerReps && r.wantsAny(part.rows...) && ctx.Err() == nil; rep++ {
				if fault := part.measure(ctx); fault != nil {
					err = errors.Join(err, fmt.Errorf("%s: %w", part.rows[0], fault))
					break
				}
			}
		}
		return err
	}}
}

// spreadJob returns YSB with a source in each site, which ends after a time.
func spreadJob(pace int64, length time.Duration) flow.Job {
	return flow.Job{
		Workers: 1, Replicas: 1, Keys: ysb().keys, Pace: pace, Each: math.MaxInt64, Length: length,
		Spread: &flow.Spread{From: spreadSites(), To: spreadHub},
	}
}

// inSites starts a job in new sites, whose lines are limited to a rate once the program has reached them all.
func (f *flows) inSites(ctx context.Context, job flow.Job, bits int64, compress bool, do func(context.Context, *rig.Triangle, *running) error) error {
	program, err := f.programs.Go(ctx, flowProgram)
	if err != nil {
		return err
	}
	shape := rig.TriangleShape{Names: spreadSites(), Trip: spreadTrip, Compress: compress}
	if bits >= lineBits {
		shape.MTU = 60000
	}
	return f.Lock.Hold(ctx, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, job.Length+3*time.Minute)
		defer cancel()
		t, err := f.Site.NewTriangle(ctx, shape)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, t.Stop()) }()
		j := &running{Cluster: t.Sites[spreadHub], job: job}
		j.job.Dir = j.Out()
		settings, err := json.Marshal(j.job)
		if err := errors.Join(err, os.Mkdir(j.job.LocalDir(), 0o755)); err != nil {
			return err
		}
		if err := j.SubmitProgram(ctx, program, flow.Variable+"="+string(settings)); err != nil {
			return err
		}
		if _, err := j.awaitEdges(ctx, func(c monitor.Crossing) bool { return c.State == monitor.CrossingConnected }); err != nil {
			return err
		}
		t.Set(bits, "")
		if j.origin, err = j.job.Start(); err != nil {
			return err
		}
		return do(ctx, t, j)
	})
}

// awaitEdges waits until all edges between sites satisfy a condition, and returns the bytes that they have delivered.
func (j *running) awaitEdges(ctx context.Context, holds func(monitor.Crossing) bool) (bytes int64, _ error) {
	nimbus, err := j.Client(ctx)
	if err != nil {
		return 0, err
	}
	defer func() { _ = nimbus.Close() }() // it has only read
	err = testbed.Await(ctx, "the edges between the sites", 200*time.Millisecond, func() (bool, error) {
		f, err := monitor.GetFlow.Ask(ctx, nimbus.NimbusClient, monitor.Query{Name: "ysb"})
		if bytes = 0; err != nil || f.Dataflow == nil {
			return false, err
		}
		all := len(f.Dataflow.Crossings) > 0
		for _, c := range f.Dataflow.Crossings {
			bytes, all = bytes+c.Bytes, all && holds(c)
		}
		return all, nil
	})
	return bytes, err
}

// end waits until the sources have ended and all results have arrived, and returns the number of events too.
func (j *running) end(ctx context.Context) (events int64, all []flow.Arrival, err error) {
	var total int64
	if err := testbed.Await(ctx, "the end of the sources", 100*time.Millisecond, func() (_ bool, err error) {
		events, total, err = j.job.Ended()
		return events > 0, err
	}); err != nil {
		return 0, nil, err
	}
	all, err = j.finish(ctx, total)
	return events, all, err
}

// spreadBytes counts all packets during ten seconds that contain the end of one window.
func (f *flows) spreadBytes(ctx context.Context) error {
	for series, send := range map[string]string{spreadBytes: "", spreadBytes + compared: flow.Views} {
		job := spreadJob(spreadPace, settling+tenCheckpoints+200*time.Millisecond)
		job.Spread.Send = send
		if err := f.inSites(ctx, job, 0, true, func(ctx context.Context, t *rig.Triangle, j *running) error {
			var carried [2]int64
			for i := range carried {
				if err := j.until(ctx, settling+time.Duration(i)*tenCheckpoints); err != nil {
					return err
				}
				carried[i] = t.Carried()
			}
			f.Samples.Add(series, float64(carried[1]-carried[0]))
			f.Say("%s: %d bytes", series, carried[1]-carried[0])
			_, _, err := j.end(ctx)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

func (f *flows) spreadRate(ctx context.Context) error {
	sample := func(ctx context.Context, series string, j *running) error {
		events, all, err := j.end(ctx)
		if err == nil {
			rate := float64(events) / all[len(all)-1].At.Seconds()
			f.Samples.Add(series, rate)
			f.Say("%s: %.1f million events/s", series, rate/1e6)
		}
		return err
	}
	job, together := spreadJob(0, tenCheckpoints+settling), spreadJob(0, tenCheckpoints+settling)
	together.Spread.To = ""
	return errors.Join(
		f.onCluster(ctx, 1, together, func(ctx context.Context, j *running) error { return sample(ctx, spreadRate+compared, j) }),
		f.inSites(ctx, job, 10e6, false, func(ctx context.Context, _ *rig.Triangle, j *running) error { return sample(ctx, spreadRate, j) }),
	)
}

// spreadCut measures the latency, and then cuts the first site off from both others.
func (f *flows) spreadCut(ctx context.Context) error {
	const from, afterwards = settling + tenCheckpoints, 12 * time.Second
	to, length := from+time.Duration(f.scaled(60_000))*time.Millisecond, from+currentWithin
	cuts := f.wantsAny(spreadLocal, spreadCatchUp)
	if cuts {
		length = to + afterwards
	}
	job := spreadJob(spreadPace, length)
	job.Window, job.Spread.Local = 100*time.Millisecond, true
	return f.inSites(ctx, job, 10e6, false, func(ctx context.Context, t *rig.Triangle, j *running) error {
		if cuts {
			err := j.until(ctx, from)
			t.Set(10e6, spreadSites()[0])
			if err = errors.Join(err, j.until(ctx, to)); err != nil {
				return err
			}
			t.Set(10e6, "")
		}
		_, global, err := j.end(ctx)
		local, localErr := flow.Arrivals(j.job.LocalDir())
		if err := errors.Join(err, localErr); err != nil {
			return err
		}
		var delays []time.Duration
		for _, a := range global {
			if a.End > 0 && a.End <= from-settling {
				delays = append(delays, slices.Repeat([]time.Duration{a.At - a.End}, int(a.Results))...)
			}
		}
		slices.Sort(delays)
		f.Samples.AddTime(spreadLatency, delays[len(delays)*99/100])
		if f.Say("%s: median %v, p99 %v", spreadLatency, delays[len(delays)/2], delays[len(delays)*99/100]); !cuts {
			return nil
		}
		f.Samples.Add(spreadLocal+compared, rateBetween(local, settling, from))
		f.Samples.Add(spreadLocal, rateBetween(local, from, to))
		i := slices.IndexFunc(global, func(a flow.Arrival) bool { return a.At > to && a.At-a.End <= currentWithin && a.End < length })
		if i < 0 {
			return fmt.Errorf("the global results were not current within %v", afterwards)
		}
		f.Samples.AddTime(spreadCatchUp, global[i].At-to)
		f.Say("%s: %.0f views/s, before %.0f; current after %v", spreadLocal, rateBetween(local, from, to), rateBetween(local, settling, from), global[i].At-to)
		return nil
	})
}

// rateBetween returns the values of the results that have arrived in a period, for each second.
func rateBetween(all []flow.Arrival, from, to time.Duration) float64 {
	var sum int64
	for _, a := range all {
		if a.At > from && a.At <= to {
			sum += a.Sum
		}
	}
	return float64(sum) / (to - from).Seconds()
}

// spreadRecords sends whole events from one site as fast as its outbox takes them.
func (f *flows) spreadRecords(ctx context.Context) error {
	job := spreadJob(0, 0)
	job.Each, job.Window, job.Spread.From, job.Spread.Send = f.scaled(3_000_000), time.Millisecond, spreadSites()[:1], flow.Events
	return f.inSites(ctx, job, lineBits, false, func(ctx context.Context, _ *rig.Triangle, j *running) error {
		events, all, err := j.end(ctx)
		if err != nil {
			return err
		}
		bytes, err := j.awaitEdges(ctx, func(c monitor.Crossing) bool { return c.Bytes > 0 && c.BacklogBytes != nil && *c.BacklogBytes == 0 })
		if err != nil {
			return err
		}
		// Windows fire together at each tag, so the sample runs from the last result of one burst to that of another.
		const burst = 50 * time.Millisecond
		first, last := 0, len(all)-1
		for first < last && (all[first].At < settling || all[first+1].At-all[first].At < burst) {
			first++
		}
		if took := all[last].At - all[first].At; took == 0 || took < tenCheckpoints && f.FlowScale >= 1 {
			return fmt.Errorf("the sample has lasted only %v", took)
		}
		bits := rateBetween(all, all[first].At, all[last].At) * 8 * float64(bytes) / float64(events)
		f.Samples.Add(spreadRecords, bits)
		f.Samples.Add(spreadRecords+compared, lineBits)
		f.Say("%s: %.1f Mbit/s for %v, %.1f bytes for each", spreadRecords, bits/1e6, all[last].At-all[first].At, float64(bytes)/float64(events))
		return nil
	})
}
