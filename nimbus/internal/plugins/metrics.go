// SPDX-License-Identifier: Apache-2.0

// The cluster metrics consumers (storm.cluster.metrics.consumer.register).

package plugins

import (
	"context"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

type dataPoint struct {
	Name  string  `json:"name"`
	Value float64 `json:"value"`
}

// source holds the data points of the cluster or of a supervisor. Consumers get the counts as Integers, and then the amounts as Doubles.
type source struct {
	ID      string      `json:"id,omitempty"`
	Host    string      `json:"host,omitempty"`
	Counts  []dataPoint `json:"counts"`
	Amounts []dataPoint `json:"amounts"`
}

type metricsCall struct {
	// Time is in epoch seconds.
	Time        int64    `json:"time"`
	Cluster     source   `json:"cluster"`
	Supervisors []source `json:"supervisors"`
}

// publishMetrics sends data points to the consumers in each period in which this Nimbus leads, until ctx ends.
func (r *Runner) publishMetrics(ctx context.Context) error {
	period := time.NewTicker(time.Duration(max(1, r.cfg.Conf.Int(config.StormClusterMetricsConsumerPublishIntervalSecs, 60))) * time.Second)
	defer period.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-period.C:
		}
		if r.Leader.Ready() {
			_ = r.call(ctx, metricsService, "publish", dataPoints(r.Summary(), r.Now()), nil) // A failure has been reported.
		}
	}
}

// dataPoints returns the data points that Storm derives from a cluster summary, with its names and in its order.
func dataPoints(summary *storm.ClusterSummary, now time.Time) metricsCall {
	out := metricsCall{Time: now.Unix()}
	var slots, used, executors, tasks float64
	for _, s := range summary.Supervisors {
		slots += float64(s.NumWorkers)
		used += float64(s.NumUsedWorkers)
		out.Supervisors = append(out.Supervisors, source{
			ID: s.SupervisorID, Host: s.Host,
			Counts: []dataPoint{{"slotsTotal", float64(s.NumWorkers)}, {"slotsUsed", float64(s.NumUsedWorkers)}},
			Amounts: []dataPoint{
				{"totalMem", s.TotalResources["memory.mb"]},
				{"totalCpu", s.TotalResources["cpu.pcore.percent"]},
				{"usedMem", s.GetUsedMem()},
				{"usedCpu", s.GetUsedCPU()},
			},
		})
	}
	for _, t := range summary.Topologies {
		executors += float64(t.NumExecutors)
		tasks += float64(t.NumTasks)
	}
	out.Cluster.Counts = []dataPoint{
		{"supervisors", float64(len(summary.Supervisors))},
		{"topologies", float64(len(summary.Topologies))},
		{"slotsTotal", slots},
		{"slotsUsed", used},
		{"slotsFree", slots - used},
		{"executorsTotal", executors},
		{"tasksTotal", tasks},
	}
	return out
}
