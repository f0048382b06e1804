// SPDX-License-Identifier: Apache-2.0

// This file formats the statistics of a dataflow. The names of operators and splits are users' text.

package top

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/monitor"
)

// shownSplits and shownCheckpoints limit the rows that "gust topology" prints for each source and each replica.
const shownSplits, shownCheckpoints = 10, 5

// flowLines summarizes a topology. A dataflow has the phases of its replicas in place of the rates of acks.
func flowLines(f *monitor.Flow) []string {
	lines := topologyLines(&f.Topology)
	if f.Dataflow == nil || f.Time == 0 {
		return lines
	}
	lines = lines[:1]
	for i := range f.Dataflow.Replicas {
		r := &f.Dataflow.Replicas[i]
		line := "dataflow: " + string(r.Phase)
		if r.Site != "" {
			line = fmt.Sprintf("site %s: %s", r.Site, r.Phase)
		} else if len(f.Dataflow.Replicas) > 1 {
			line = fmt.Sprintf("replica %d: %s", r.Number, r.Phase)
		}
		if c, found := r.LastCommitted(); found {
			line += fmt.Sprintf(", checkpoint %d committed", c.Number)
		}
		if r.Rollbacks > 0 {
			line += ", " + termtext.Plural(int(r.Rollbacks), "rollback")
		}
		if r.Reason != "" {
			line += "; " + r.Reason
		}
		lines = append(lines, termtext.Harmless(line))
	}
	return lines
}

func percent(share float64) string { return fmt.Sprintf("%.0f%%", 100*share) }

func optional(n *int64) string {
	if n == nil {
		return "-"
	}
	return strconv.FormatInt(*n, 10)
}

func lagText(p monitor.Progress) string {
	const minute, day = 60_000, 86_400_000
	switch lag := p.LagMillis; {
	case lag == nil:
		return "-"
	case *lag >= 2*day:
		return fmt.Sprintf("%dd", *lag/day)
	case *lag >= minute:
		return (time.Duration(*lag/1000) * time.Second).String()
	default:
		return fmt.Sprintf("%.1fs", float64(*lag)/1000)
	}
}

func stageTable(all []monitor.Stage) []string {
	return termtext.Table("STAGE\tKIND\tTASKS\tIN/s\tOUT/s\tBUSY\tBLOCKED\tLAG\tLATE\tREJECTED\tBACKLOG\t", all, func(s *monitor.Stage) []string {
		var notes []string
		if s.Ended {
			notes = append(notes, "ended")
		}
		if s.Bottleneck {
			notes = append(notes, "bottleneck")
		}
		if s.Site != "" {
			notes = append(notes, "in "+s.Site)
		}
		if len(s.HeldBySites) > 0 {
			notes = append(notes, "held by "+strings.Join(s.HeldBySites, ", "))
		} else if s.HeldBy != nil {
			notes = append(notes, fmt.Sprintf("held by %s of %s", s.HeldBy.ID, s.HeldBy.Source))
		}
		if s.Records.Future > 0 {
			notes = append(notes, fmt.Sprintf("%d too far ahead", s.Records.Future))
		}
		if s.Reporting < s.Tasks {
			notes = append(notes, fmt.Sprintf("%d silent", s.Tasks-s.Reporting))
		}
		return []string{
			s.ID, s.Kind, strconv.Itoa(s.Tasks), figure(s.InRate), figure(s.OutRate), percent(s.Busy), percent(s.Blocked), lagText(s.Progress),
			optional(&s.Records.Late), optional(&s.Records.Rejected), optional(s.Backlog), strings.Join(notes, "; "),
		}
	})
}

// firstSplits returns the splits of each source that are furthest behind.
func firstSplits(all []monitor.Split) []monitor.Split {
	seen := map[string]int{}
	return slices.DeleteFunc(slices.Clone(all), func(s monitor.Split) bool {
		seen[s.Source]++
		return seen[s.Source] > shownSplits
	})
}

func splitTable(all []monitor.Split) []string {
	return termtext.Table("SOURCE\tSPLIT\tEVENT TIME\tLAG\tBACKLOG\t", all, func(s *monitor.Split) []string {
		at, note := "-", ""
		if s.EventTime != nil {
			at = termtext.Time(*s.EventTime)
		}
		if s.Holding {
			note = "holds event time back"
		} else if s.Idle {
			note = "idle"
		}
		return []string{s.Source, s.ID, at, lagText(s.Progress), optional(s.Backlog), note}
	})
}

// omittedSplits says how many splits there are, if that is more than are shown.
func omittedSplits(d *monitor.Dataflow, shown int) []string {
	var total int64
	for i := range d.Stages {
		total += d.Stages[i].Splits
	}
	if total <= int64(shown) {
		return nil
	}
	return []string{fmt.Sprintf("These are %d of %d splits.", shown, total)}
}

// PrintSplits prints the lag and the backlog of each split that the workers of a dataflow have reported.
func PrintSplits(out io.Writer, d *monitor.Dataflow) error {
	if len(d.Splits) == 0 {
		return termtext.PrintLines(out, []string{"No worker of the dataflow has reported a split that is being read."})
	}
	return termtext.PrintLines(out, termtext.Paragraphs(splitTable(d.Splits), omittedSplits(d, len(d.Splits))))
}

func checkpointTable(replicas []monitor.Replica) []string {
	var rows [][]string
	for i := range replicas {
		r := &replicas[i]
		for _, c := range r.Checkpoints[max(len(r.Checkpoints)-shownCheckpoints, 0):] {
			name, took, note := strconv.FormatInt(c.Number, 10), "-", "committed"
			if r.Site != "" {
				name += " in " + r.Site
			} else if len(replicas) > 1 {
				name += fmt.Sprintf(" of replica %d", r.Number)
			}
			if c.Millis > 0 {
				took = figure(c.Millis) + "ms"
			}
			if !c.Committed {
				note = "not committed"
			}
			if c.Retries > 0 {
				note += fmt.Sprintf(", try %d", c.Retries+1)
			}
			rows = append(rows, []string{name, termtext.Time(c.Started), took, termtext.Bytes(uint64(max(c.Bytes, 0))), note})
		}
	}
	return termtext.Table("CHECKPOINT\tSTARTED\tDURATION\tSIZE\t", rows, func(row *[]string) []string { return *row })
}
