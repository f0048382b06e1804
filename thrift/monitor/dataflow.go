// SPDX-License-Identifier: Apache-2.0

// This file defines the statistics of a dataflow. Each worker reports its own part in its gauges, and Nimbus adds the parts up.

package monitor

import "cmp"

// These constants bound what one worker reports of a dataflow. Lengths are in characters.
const (
	MaxStages       = 100
	MaxSplits       = 128
	MaxCheckpoints  = 20
	MaxOperators    = 8
	LongestOperator = 64
	LongestSplit    = 200
	LongestReason   = 600
)

// Phase says what a dataflow is doing.
type Phase string

// The phases. Only Nimbus uses Unknown, for a replica of which no worker has current statistics.
const (
	Unknown    Phase = "unknown"
	Ended      Phase = "ended"
	Running    Phase = "running"
	Starting   Phase = "starting"
	Recovering Phase = "recovering"
	Halted     Phase = "halted"
)

// The kinds of stages.
const (
	Source = "source"
	Keyed  = "keyed"
	Sink   = "sink"
)

// Dataflow is the condition of a topology that is a dataflow.
type Dataflow struct {
	Replicas []Replica `json:"replicas"`
	// Stages are ordered by replica, and then so that records flow to later stages.
	Stages []Stage `json:"stages"`
	// Splits are ordered by source, and then by event time. A source with many splits has only some of them here.
	Splits []Split `json:"splits"`
	// Crossings has the edges between sites, ordered by their outboxes. A dataflow that has any has one of Replicas for each site.
	Crossings []Crossing `json:"crossings,omitempty"`
}

// DataflowGauges is one worker's part of a dataflow. It lists all stages of its replica, including those of which it has no task.
type DataflowGauges struct {
	Replica Replica      `json:"replica"`
	Stages  []StageGauge `json:"stages,omitempty"`
	Splits  []Split      `json:"splits,omitempty"`
}

// StageGauge is one worker's part of a stage.
type StageGauge struct {
	Stage
	// Inputs has the indexes of the stages that send to it.
	Inputs []int `json:"inputs,omitempty"`
	// Crossing is nil unless it is an outbox or an inbox.
	Crossing *Crossing `json:"crossing,omitempty"`
}

// Replica is the condition of one replica of a dataflow.
type Replica struct {
	// Number is 1 or 2. Nimbus sets it.
	Number int   `json:"number"`
	Phase  Phase `json:"phase"`
	// Site is set if this is the part of a dataflow that one site runs.
	Site string `json:"site,omitempty"`
	// Reason says what it is waiting for, or why it has halted.
	Reason string `json:"reason,omitempty"`
	// Rollbacks counts the rollbacks since the start of the worker that has made most.
	Rollbacks int64 `json:"rollbacks"`
	// WaitMillis is the time since a checkpoint or a recovery began, if no checkpoint has been committed since. Otherwise it is 0.
	WaitMillis int64 `json:"checkpoint_wait_ms"`
	// TimeoutMillis is how long one checkpoint may take.
	TimeoutMillis int64 `json:"checkpoint_timeout_ms"`
	// Checkpoints has the most recent ones, oldest first.
	Checkpoints []Checkpoint `json:"checkpoints"`
}

// LastCommitted returns the newest checkpoint that is known to be committed.
func (r *Replica) LastCommitted() (last Checkpoint, found bool) {
	for _, c := range r.Checkpoints {
		if c.Committed {
			last, found = c, true
		}
	}
	return last, found
}

// Checkpoint describes the latest try of one checkpoint.
type Checkpoint struct {
	Number  int64 `json:"number"`
	Started int64 `json:"started"`
	// Millis is the time until the commit. It is 0 before that, and for a commit that a recovery has completed.
	Millis float64 `json:"duration_ms"`
	// Bytes is the size of the changes since the checkpoint before.
	Bytes     int64 `json:"bytes"`
	Committed bool  `json:"committed"`
	// Retries counts the earlier tries, each of which ended in a rollback.
	Retries int64 `json:"retries"`
}

// Progress says how far event time has come. Both fields are nil while no time is complete.
type Progress struct {
	// EventTime is the time before which everything is complete, and LagMillis is how far that was behind the worker's clock.
	EventTime *int64 `json:"event_time,omitempty"`
	LagMillis *int64 `json:"lag_ms,omitempty"`
}

// Before reports whether p is behind other.
func (p Progress) Before(other Progress) bool {
	return other.EventTime != nil && (p.EventTime == nil || *p.EventTime < *other.EventTime)
}

// Records counts the records of a stage since its workers started. Those that are replayed after a rollback count again.
type Records struct {
	In  int64 `json:"in"`
	Out int64 `json:"out"`
	// Late records were behind their split's event time, Rejected ones could not be decoded, and Future ones were too far ahead.
	Late     int64 `json:"late"`
	Rejected int64 `json:"rejected"`
	Future   int64 `json:"future"`
}

// Plus returns the sum of both counts.
func (r Records) Plus(o Records) Records {
	return Records{r.In + o.In, r.Out + o.Out, r.Late + o.Late, r.Rejected + o.Rejected, r.Future + o.Future}
}

// Minus returns what has been counted since o. No count is negative.
func (r Records) Minus(o Records) Records {
	return Records{max(r.In-o.In, 0), max(r.Out-o.Out, 0), max(r.Late-o.Late, 0), max(r.Rejected-o.Rejected, 0), max(r.Future-o.Future, 0)}
}

// Stage is the condition of a stage, or of some of its tasks. Rates and shares of time are those between two reports of each worker.
type Stage struct {
	// ID is that of its component.
	ID        string   `json:"id"`
	Kind      string   `json:"kind"`
	Operators []string `json:"operators,omitempty"`
	// Site is set if the dataflow names sites.
	Site string `json:"site,omitempty"`
	// Guarantee is "exactly once" or "at least once" for a source or a sink.
	Guarantee string `json:"guarantee,omitempty"`
	// Timed says that it has event time.
	Timed bool `json:"timed"`
	// Tasks counts all its tasks, and Reporting those that the other fields cover.
	Tasks     int `json:"tasks"`
	Reporting int `json:"reporting"`

	Records Records `json:"records"`
	InRate  float64 `json:"in_rate"`
	OutRate float64 `json:"out_rate"`
	// Busy is the share of time for which its busiest task worked, and Load is the sum of those shares over all tasks.
	Busy float64 `json:"busy"`
	Load float64 `json:"load"`
	// Blocked is the highest share of time for which a task waited for later stages.
	Blocked float64 `json:"blocked"`
	// Bottleneck says that earlier stages wait for this one, or that it is Saturating.
	Bottleneck bool `json:"bottleneck"`
	// Saturating says that all cores of a worker are busy, and that this stage takes the largest share of them.
	Saturating bool `json:"saturating,omitempty"`
	// Cached estimates the bytes of state in the workers' memory.
	Cached int64 `json:"cached_bytes"`

	// Progress is that of the task that is furthest behind. Ended says that all tasks have finished their input.
	Progress
	Ended bool `json:"ended"`
	// HeldBy is the split that keeps a keyed stage's event time from advancing.
	HeldBy *SplitName `json:"held_by,omitempty"`
	// HeldBySites has the other sites whose edges to a keyed stage are furthest behind, unless an input from its own site is further.
	HeldBySites []string `json:"held_by_sites,omitempty"`

	// Splits counts the splits of a source that have not ended, and Backlog the unread records of those that know their number.
	Splits  int64  `json:"splits,omitempty"`
	Backlog *int64 `json:"backlog,omitempty"`
	// Unreachable counts the splits whose system does not answer. Backlog is nil if there are any.
	Unreachable int64 `json:"unreachable,omitempty"`
}

// Add includes further tasks of the same stage. It changes nothing that part points to.
func (s *Stage) Add(part *Stage) {
	s.Records = s.Records.Plus(part.Records)
	if part.Reporting == 0 {
		return
	}
	if open := s.Reporting > 0 && !s.Ended; !part.Ended && (!open || part.Before(s.Progress)) {
		s.Progress = part.Progress
	}
	s.Ended = part.Ended && (s.Reporting == 0 || s.Ended)
	s.Reporting, s.Cached, s.Splits = s.Reporting+part.Reporting, s.Cached+part.Cached, s.Splits+part.Splits
	s.InRate, s.OutRate, s.Load = s.InRate+part.InRate, s.OutRate+part.OutRate, s.Load+part.Load
	s.Busy, s.Blocked = max(s.Busy, part.Busy), max(s.Blocked, part.Blocked)
	s.Saturating = s.Saturating || part.Saturating
	switch s.Unreachable += part.Unreachable; {
	case s.Unreachable > 0:
		s.Backlog = nil
	case s.Backlog == nil:
		s.Backlog = part.Backlog
	case part.Backlog != nil:
		s.Backlog = new(*s.Backlog + *part.Backlog)
	}
}

// SplitName identifies a split.
type SplitName struct {
	// Source is the id of the source's component.
	Source string `json:"source"`
	ID     string `json:"id"`
}

// Split is the condition of a split that has not ended.
type Split struct {
	SplitName
	Progress
	// Backlog counts its unread records. It is nil if the source does not know that.
	Backlog *int64 `json:"backlog,omitempty"`
	// Idle says that event time advances without it, and Holding that some stage has it as HeldBy.
	Idle    bool `json:"idle"`
	Holding bool `json:"holding"`
}

// CompareSplits orders the splits that hold event time back the most first, and idle ones last.
func CompareSplits(a, b Split) int {
	switch {
	case a.Idle != b.Idle && b.Idle, a.Idle == b.Idle && a.Before(b.Progress):
		return -1
	case a.Idle != b.Idle, b.Before(a.Progress):
		return 1
	}
	return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.ID, b.ID))
}
