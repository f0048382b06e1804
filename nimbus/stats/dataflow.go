// SPDX-License-Identifier: Apache-2.0

// This file adds up what the workers of a dataflow have reported.

package stats

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/topology"
)

const (
	// heldUp is the share of time from which a stage counts as waiting for later stages.
	heldUp = 0.5
	// maxSplits bounds the splits that are listed for one replica.
	maxSplits = 1000
)

// severityOf ranks the phases. A replica has the most severe phase of its workers. It returns -1 for a text that is not a phase.
func severityOf(p monitor.Phase) int {
	return slices.Index([]monitor.Phase{monitor.Unknown, monitor.Ended, monitor.Running, monitor.Starting, monitor.Recovering, monitor.Halted}, p)
}

// Dataflow returns the condition of a topology that is a dataflow. It uses only the workers for which current returns true.
func (t *Topology) Dataflow(current func(*Worker) bool) *monitor.Dataflow {
	second, replicas := map[*Worker]bool{}, 1
	for i := range t.Executors {
		if e := &t.Executors[i]; strings.HasSuffix(e.Component, topology.StageComponent("", 1)) {
			second[e.Worker], replicas = true, topology.MaxDataflowReplicas
		}
	}
	d := &monitor.Dataflow{Stages: []monitor.Stage{}, Splits: []monitor.Split{}}
	for _, site := range t.dataflowSites() {
		for replica := range replicas {
			var reports []*monitor.DataflowGauges
			for _, w := range t.Workers {
				if w.Dataflow != nil && w.Site == site && second[w] == (replica == 1) && current(w) {
					reports = append(reports, w.Dataflow)
				}
			}
			r := mergeReplica(reports)
			r.Number, r.Site, r.Reason = replica+1, t.siteName(site), t.withHosts(r.Reason)
			stages := mergeStages(reports)
			findBottlenecks(stages)
			d.Replicas, d.Splits = append(d.Replicas, r), append(d.Splits, mergeSplits(reports, stages)...)
			addCrossings(d, r.Site, stages)
			for i := range stages {
				d.Stages = append(d.Stages, stages[i].Stage)
			}
		}
	}
	return d
}

// withHosts names the workers in a reason by host and port. They know each other by supervisor id and port.
func (t *Topology) withHosts(reason string) string {
	for _, w := range t.Workers {
		if strings.Contains(reason, w.Supervisor) {
			reason = strings.ReplaceAll(reason, fmt.Sprintf("worker %s:%d", w.Supervisor, w.Port), fmt.Sprintf("worker %s:%d", w.Host, w.Port))
		}
	}
	return reason
}

func mergeReplica(reports []*monitor.DataflowGauges) monitor.Replica {
	r := monitor.Replica{Phase: monitor.Unknown, Checkpoints: mergeCheckpoints(reports)}
	for _, g := range reports {
		own := &g.Replica
		if worse := severityOf(own.Phase) - severityOf(r.Phase); worse > 0 || worse == 0 && r.Reason == "" {
			r.Phase, r.Reason = own.Phase, own.Reason
		}
		r.Rollbacks, r.WaitMillis, r.TimeoutMillis = max(r.Rollbacks, own.Rollbacks), max(r.WaitMillis, own.WaitMillis), max(r.TimeoutMillis, own.TimeoutMillis)
	}
	return r
}

// mergeCheckpoints adds up the workers' parts of each checkpoint. Workers report at different moments, so it leaves out the checkpoints
// that some of them had not begun yet.
func mergeCheckpoints(reports []*monitor.DataflowGauges) []monitor.Checkpoint {
	byNumber, newest, common := map[int64]monitor.Checkpoint{}, int64(0), int64(maxCount)
	for _, g := range reports {
		own := g.Replica.Checkpoints
		for _, c := range own {
			if sum, seen := byNumber[c.Number]; seen {
				c.Started, c.Bytes, c.Committed = min(c.Started, sum.Started), c.Bytes+sum.Bytes, c.Committed || sum.Committed
				c.Millis, c.Retries = max(c.Millis, sum.Millis), max(c.Retries, sum.Retries)
			}
			byNumber[c.Number], newest = c, max(newest, c.Number)
		}
		if len(own) > 0 {
			common = min(common, own[len(own)-1].Number)
		}
	}
	merged := []monitor.Checkpoint{}
	for _, number := range slices.Sorted(maps.Keys(byNumber)) {
		if c := byNumber[number]; number <= common {
			c.Committed = c.Committed || number < newest // a checkpoint begins only when the one before is committed
			merged = append(merged, c)
		}
	}
	return merged[max(len(merged)-monitor.MaxCheckpoints, 0):]
}

// mergeStages adds up the stages of one replica. All its workers list the same stages, except those that cannot run at all.
func mergeStages(reports []*monitor.DataflowGauges) (stages []monitor.StageGauge) {
	for _, g := range reports {
		for i := range g.Stages {
			part := &g.Stages[i]
			if i == len(stages) {
				stages = append(stages, monitor.StageGauge{
					Inputs: part.Inputs,
					ID:     part.ID, Kind: part.Kind, Operators: part.Operators, Guarantee: part.Guarantee, Timed: part.Timed, Tasks: part.Tasks,
				})
			}
			if stages[i].ID == part.ID {
				stages[i].Add(&part.Stage)
				addLanes(&stages[i], part.Crossing)
			}
		}
	}
	for i := range stages {
		stages[i].Ended = stages[i].Ended && stages[i].Reporting >= stages[i].Tasks
	}
	return stages
}

// findBottlenecks marks the busiest receiver of each stage that is held up, unless some receiver is held up itself and so passes on the
// back-pressure of a later stage. It also marks the stages that saturate a worker, where senders wait for a core and not for room.
func findBottlenecks(stages []monitor.StageGauge) {
	for from := range stages {
		stages[from].Bottleneck = stages[from].Bottleneck || stages[from].Saturating
		if stages[from].Blocked < heldUp {
			continue
		}
		var receivers []*monitor.StageGauge
		for i := range stages {
			if slices.Contains(stages[i].Inputs, from) {
				receivers = append(receivers, &stages[i])
			}
		}
		if len(receivers) > 0 && !slices.ContainsFunc(receivers, func(s *monitor.StageGauge) bool { return s.Blocked >= heldUp }) {
			slices.MaxFunc(receivers, func(a, b *monitor.StageGauge) int { return cmp.Compare(a.Load, b.Load) }).Bottleneck = true
		}
	}
}

// mergeSplits lists the splits of one replica, and sets HeldBy in its keyed stages. That is the split which is furthest behind among all
// that lead to the stage and are not idle.
func mergeSplits(reports []*monitor.DataflowGauges, stages []monitor.StageGauge) []monitor.Split {
	var splits []monitor.Split
	for _, g := range reports {
		splits = append(splits, g.Splits...)
	}
	slices.SortFunc(splits, monitor.CompareSplits)
	holders := make([]int, len(stages)) // indexes into splits, or its length for none
	for i := range stages {
		s := &stages[i]
		if holders[i] = slices.IndexFunc(splits, func(p monitor.Split) bool { return p.Source == s.ID && !p.Idle }); holders[i] < 0 {
			holders[i] = len(splits)
		}
		for _, from := range s.Inputs {
			holders[i] = min(holders[i], holders[from])
		}
		if s.Kind == monitor.Keyed && s.Timed && holders[i] < len(splits) {
			s.HeldBy, splits[holders[i]].Holding = new(splits[holders[i]].SplitName), true
		}
	}
	splits = splits[:min(len(splits), maxSplits)]
	slices.SortStableFunc(splits, func(a, b monitor.Split) int { return cmp.Compare(a.Source, b.Source) })
	return splits
}
