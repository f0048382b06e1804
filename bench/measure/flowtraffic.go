// SPDX-License-Identifier: Apache-2.0

// This file measures how the traffic between a dataflow's workers grows with their number.

package measure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gust-stream/gust/bench/flow"
	"github.com/gust-stream/gust/bench/report"
)

func dataBytes(workers int) string    { return fmt.Sprint("flow-bytes-", workers) }
func controlBytes(workers int) string { return fmt.Sprint("flow-tags-", workers) }
func trafficCPU(workers int) string   { return fmt.Sprint("flow-cpu-", workers) }

func trafficRows() (rows []report.Row) {
	for _, what := range []struct {
		series func(int) string
		title  string
		unit   report.Unit
		factor float64
		target string
	}{
		{dataBytes, "bytes for each event that crosses workers", report.PerEntry, 1.2, "at most 1.2"},
		{controlBytes, "bytes of tags and barriers each second for each pair of workers", report.PerEntry, 1.2, "at most 1.2"},
		{trafficCPU, "CPU time for each event", report.Seconds, 0, "-"},
	} {
		for _, workers := range []int{4, 8, 16} {
			rows = append(rows, report.Row{
				ID: what.series(workers), Title: fmt.Sprintf("%s, YSB on %d workers without the combiner", what.title, workers),
				Gust: what.series(workers), Stock: what.series(2), Beside: "2 workers", Unit: what.unit, Factor: what.factor, Target: what.target,
			})
		}
	}
	return rows
}

func (f *flows) traffic(ctx context.Context) error {
	const period = 3 * time.Second
	for _, workers := range []int{2, 4, 8, 16} {
		if !f.needs(dataBytes(workers)) && !f.needs(controlBytes(workers)) && !f.needs(trafficCPU(workers)) {
			continue
		}
		job := flow.Job{
			Workers: workers, Replicas: 1, Sources: 16, Keys: ysb().keys, Pace: 500, Quiet: 1500*time.Millisecond + period, Window: time.Second,
			DisableCombiner: true,
		}
		job.Each = job.Pace * (job.Quiet + period).Milliseconds()
		if err := f.onCluster(ctx, 1, job, func(ctx context.Context, j *running) error { return f.sampleTraffic(ctx, j, period) }); err != nil {
			return fmt.Errorf("traffic of %d workers: %w", workers, err)
		}
	}
	return nil
}

// sampleTraffic reads the counters for a period in which no event passes the filter, and then for one in which the views do.
func (f *flows) sampleTraffic(ctx context.Context, j *running, period time.Duration) error {
	total := j.job.Total()
	var bytes [3]int64
	var cpu, at [3]time.Duration
	const margin = 200 * time.Millisecond // so that the second reading precedes the first view
	for i := range bytes {
		err := j.until(ctx, j.job.Quiet-margin+time.Duration(i-1)*period)
		if i == 2 && err == nil {
			_, err = j.finish(ctx, total)
		}
		var bytesErr, cpuErr error
		at[i] = j.now()
		bytes[i], bytesErr = j.WorkerTraffic(ctx)
		cpu[i], cpuErr = j.workerCPU()
		if err := errors.Join(err, bytesErr, cpuErr); err != nil {
			return err
		}
	}
	workers := float64(j.job.Workers)
	control := float64(bytes[1]-bytes[0]) / (at[1] - at[0]).Seconds()
	data := float64(bytes[2]-bytes[1]) - control*(at[2]-at[1]).Seconds()
	perEvent, perPair := data/(float64(total)*(workers-1)/workers), control/(workers*(workers-1)/2)
	cpuEach := (cpu[2] - cpu[1]).Seconds() / float64(j.job.Pace*int64(j.job.Sources)*(period+margin).Milliseconds())
	f.Samples.Add(dataBytes(j.job.Workers), perEvent)
	f.Samples.Add(controlBytes(j.job.Workers), perPair)
	f.Samples.Add(trafficCPU(j.job.Workers), cpuEach)
	f.Say("%d workers: %.2f bytes for each event that crosses, %.0f bytes/s for each pair, %.1f ns of CPU time for each event",
		j.job.Workers, perEvent, perPair, cpuEach*1e9)
	return nil
}
