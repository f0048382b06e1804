// SPDX-License-Identifier: Apache-2.0

// This file turns the statistics of dataflows into series.

package monitor

import (
	"maps"
	"strconv"
	"time"

	"github.com/gust-stream/gust/nimbus/stats"
	values "github.com/gust-stream/gust/thrift/monitor"
)

func dataflowFamilies() []family {
	const replica, stage, edge = "topology replica", "topology component", "topology component from to"
	return []family{
		{"gust_dataflow_phase", replica + " phase", "1 for the current phase: starting, running, recovering, ended, halted, or unknown without statistics."},
		{"gust_dataflow_rollbacks", replica, "Rollbacks since the start of the worker that has made most."},
		{"gust_dataflow_checkpoint_wait_seconds", replica, "Time since a checkpoint or a recovery began, if no checkpoint has been committed since. Otherwise 0."},
		{"gust_dataflow_checkpoint_number", replica, "Number of the last committed checkpoint."},
		{"gust_dataflow_checkpoint_duration_seconds", replica, "Time from the start of that checkpoint to its commit."},
		{"gust_dataflow_checkpoint_bytes", replica, "Size of the changes in that checkpoint."},
		{"gust_dataflow_received_records_total", stage, "Records that the stage has read or received."},
		{"gust_dataflow_sent_records_total", stage, "Records that the stage has sent on or written."},
		{"gust_dataflow_late_records_total", stage, "Records that came too late for their split or their keyed stage."},
		{"gust_dataflow_rejected_records_total", stage, "Records that could not be decoded."},
		{"gust_dataflow_future_records_total", stage, "Records whose time was too far ahead to advance event time."},
		{"gust_dataflow_busy_ratio", stage, "Fraction of time for which the stage's busiest task currently works."},
		{"gust_dataflow_busy_tasks", stage, "Mean number of the stage's tasks that are working."},
		{"gust_dataflow_blocked_ratio", stage, "Back-pressure: the highest fraction of time for which a task currently waits for later stages."},
		{"gust_dataflow_cached_bytes", stage, "Estimated size of the stage's cached state and buffered records."},
		{"gust_dataflow_event_time_lag_seconds", stage, "How far the stage's event time is behind the clock. " +
			"It is absent without event time, before any time is complete, and after the input ends."},
		{"gust_dataflow_backlog_records", stage, "Unread records of a source that knows their number, such as the lag of all its Kafka partitions."},
		{"gust_dataflow_holding_split", stage + " split", "1 for the split that holds a keyed stage's event time back; split is source/split."},
		{"gust_dataflow_edge_state", edge + " state", "1 for the state of an edge between sites, as this site's end sees it: connected, unreachable, halted or unknown."},
		{"gust_dataflow_edge_bytes_total", edge, "Bytes that the edge has delivered since the job first started, before any compression."},
		{"gust_dataflow_edge_backlog_bytes", edge, "Bytes that the receiving site has not acknowledged. Only the sending site has it."},
		{"gust_dataflow_edge_backlog_records", edge, "Records or partial results in that backlog."},
		{"gust_dataflow_edge_full", edge, "1 if a task's backlog has reached its share of the limit, which pauses the edge's sources. " +
			"Only the sending site has it."},
		{"gust_dataflow_holding_site", stage + " from", "1 for each other site that holds a keyed stage's event time back."},
	}
}

// addDataflow adds the series of a topology that is a dataflow.
func addDataflow(out *scrape, name string, now *stats.Topology, counted *stageTally) {
	d := now.Dataflow(func(w *stats.Worker) bool { return time.Since(time.Unix(int64(w.Time), 0)) <= silentAfter })
	for i := range d.Replicas {
		r := &d.Replicas[i]
		number := strconv.Itoa(r.Number)
		if out.add("gust_dataflow_phase", 1, name, number, string(r.Phase)); r.Phase == values.Unknown {
			continue
		}
		out.add("gust_dataflow_rollbacks", float64(r.Rollbacks), name, number)
		out.add("gust_dataflow_checkpoint_wait_seconds", float64(r.WaitMillis)/1000, name, number)
		if c, found := r.LastCommitted(); found {
			out.add("gust_dataflow_checkpoint_number", float64(c.Number), name, number)
			out.add("gust_dataflow_checkpoint_duration_seconds", c.Millis/1000, name, number)
			out.add("gust_dataflow_checkpoint_bytes", float64(c.Bytes), name, number)
		}
	}
	for i := range d.Crossings {
		addCrossing(out, name, &d.Crossings[i])
	}
	counted.take(now)
	for i := range d.Stages {
		addStage(out, name, &d.Stages[i], counted.totals[d.Stages[i].ID])
	}
}

func addCrossing(out *scrape, name string, c *values.Crossing) {
	if out.add("gust_dataflow_edge_state", 1, name, c.Outbox, c.From, c.To, string(c.State)); c.State == values.CrossingUnknown {
		return
	}
	out.add("gust_dataflow_edge_bytes_total", float64(c.Bytes), name, c.Outbox, c.From, c.To)
	if c.BacklogBytes != nil && c.BacklogRecords != nil {
		out.add("gust_dataflow_edge_backlog_bytes", float64(*c.BacklogBytes), name, c.Outbox, c.From, c.To)
		out.add("gust_dataflow_edge_backlog_records", float64(*c.BacklogRecords), name, c.Outbox, c.From, c.To)
		out.add("gust_dataflow_edge_full", one(c.Full), name, c.Outbox, c.From, c.To)
	}
}

func addStage(out *scrape, name string, s *values.Stage, total values.Records) {
	out.add("gust_dataflow_received_records_total", float64(total.In), name, s.ID)
	out.add("gust_dataflow_sent_records_total", float64(total.Out), name, s.ID)
	out.add("gust_dataflow_late_records_total", float64(total.Late), name, s.ID)
	out.add("gust_dataflow_rejected_records_total", float64(total.Rejected), name, s.ID)
	out.add("gust_dataflow_future_records_total", float64(total.Future), name, s.ID)
	out.add("gust_dataflow_busy_ratio", s.Busy, name, s.ID)
	out.add("gust_dataflow_busy_tasks", s.Load, name, s.ID)
	out.add("gust_dataflow_blocked_ratio", s.Blocked, name, s.ID)
	out.add("gust_dataflow_cached_bytes", float64(s.Cached), name, s.ID)
	if s.LagMillis != nil {
		out.add("gust_dataflow_event_time_lag_seconds", float64(*s.LagMillis)/1000, name, s.ID)
	}
	if s.Backlog != nil {
		out.add("gust_dataflow_backlog_records", float64(*s.Backlog), name, s.ID)
	}
	for _, site := range s.HeldBySites {
		out.add("gust_dataflow_holding_site", 1, name, s.ID, site)
	}
	if s.HeldBy != nil {
		out.add("gust_dataflow_holding_split", 1, name, s.ID, s.HeldBy.Source+"/"+s.HeldBy.ID)
	}
}

// stageTally is to the stages of a dataflow what tally is to components: its totals do not fall when a worker restarts or leaves.
// The zero value is ready.
type stageTally struct {
	totals  map[string]values.Records // by stage
	workers map[workerSlot]stagesSeen
}

type workerSlot struct {
	supervisor string
	port       int32
}

// stagesSeen is a worker's report at the last scrape.
type stagesSeen struct {
	uptime  int32
	records map[string]values.Records
}

// take adds what the workers have counted since the last call.
func (t *stageTally) take(now *stats.Topology) {
	totals, workers := map[string]values.Records{}, make(map[workerSlot]stagesSeen, len(now.Workers))
	for i := range now.Executors { // only stages that exist have totals, whatever the workers report
		totals[now.Executors[i].Component] = values.Records{}
	}
	maps.Copy(totals, t.totals)
	for _, w := range now.Workers {
		slot := workerSlot{w.Supervisor, w.Port}
		last := t.workers[slot]
		if workers[slot] = last; w.Dataflow == nil {
			continue
		}
		seen := stagesSeen{w.Uptime, map[string]values.Records{}}
		for i := range w.Dataflow.Stages {
			s := &w.Dataflow.Stages[i]
			from := last.records[s.ID]
			if w.Uptime < last.uptime || s.Records.In < from.In {
				from = values.Records{}
			}
			if total, exists := totals[s.ID]; exists {
				totals[s.ID], seen.records[s.ID] = total.Plus(s.Records.Minus(from)), s.Records
			}
		}
		workers[slot] = seen
	}
	t.totals, t.workers = totals, workers
}
