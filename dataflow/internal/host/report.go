// SPDX-License-Identifier: Apache-2.0

package host

// This file prints the progress and the summary of a local run.

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// progressEvery is the time between two lines of progress.
const progressEvery = 2 * time.Second

// report is an engine's statistics, added up by stage.
type report struct {
	graph  *graph.Graph
	ran    time.Duration
	stages []graph.Report
	// read and written count the records of all sources and sinks, and late and rejected those of all stages.
	read, written, late, rejected int64
	// checkpoint is the last one that this run has committed, or 0.
	checkpoint int64
	// stopped says that the run was told to end, and complete that all its sources have ended.
	stopped, complete bool
}

func newReport(g *graph.Graph, stats engine.Stats, ran time.Duration) report {
	r := report{graph: g, ran: ran, stages: make([]graph.Report, len(g.Stages))}
	for i := range stats.Tasks {
		t := &stats.Tasks[i]
		s := &r.stages[t.Stage]
		s.In, s.Out, s.Late, s.Rejected = s.In+t.In, s.Out+t.Out, s.Late+t.Late, s.Rejected+t.Rejected
		r.late, r.rejected = r.late+t.Late, r.rejected+t.Rejected
		if kind := g.Stages[t.Stage].Kind; kind == graph.Source {
			r.read += t.In
		} else if kind == graph.Sink {
			r.written += t.Out
		}
	}
	for _, c := range stats.Checkpoints {
		if c.Committed {
			r.checkpoint = c.Number
		}
	}
	return r
}

// watch writes a line of progress at intervals until the run has ended, and says what the run waits for once it has been told to stop.
func watch(stop, ended <-chan struct{}, g *graph.Graph, e *engine.Engine, out io.Writer) {
	tick := time.NewTicker(progressEvery)
	defer tick.Stop()
	var before report
	for began := time.Now(); ; {
		select {
		case <-stop:
			fmt.Fprintf(out, "stopping: waiting up to %v for a last checkpoint; ending the process now would skip it\n", g.Timeout)
			stop = nil
			continue
		case <-ended:
			return
		case <-tick.C:
		}
		stats := e.Stats()
		r := newReport(g, stats, time.Since(began))
		line := r.progress(before)
		if stats.Reason != "" {
			line += "; " + stats.Phase + ": " + stats.Reason
		}
		fmt.Fprintln(out, line)
		before = r
	}
}

// progress describes a report, with the rate since the one before.
func (r *report) progress(before report) string {
	rate := float64(r.read-before.read) / (r.ran - before.ran).Seconds()
	parts := []string{fmt.Sprintf("%v: read %d (%.0f/s), written %d", r.ran.Round(time.Second), r.read, rate, r.written)}
	for _, part := range []struct {
		name   string
		number int64
	}{{"late", r.late}, {"rejected", r.rejected}, {"checkpoint", r.checkpoint}} {
		if part.number > 0 {
			parts = append(parts, fmt.Sprintf("%s %d", part.name, part.number))
		}
	}
	return strings.Join(parts, ", ")
}

// summarize prints a table of the stages, whether the output is complete, and where a later run would continue.
func (r *report) summarize(out io.Writer, stateDir string) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(w, "after %.1f s\tin\tout\tlate\trejected\t\n", r.ran.Seconds())
	for i, s := range r.stages {
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t\n", r.graph.Stages[i].Name, s.In, s.Out, s.Late, s.Rejected)
	}
	if r.stopped {
		fmt.Fprintln(w, "The run was stopped before its input ended, so the output lacks the results of any open windows.")
	}
	switch saved := stateDir != "" && r.checkpoint > 0; {
	case saved && r.complete:
		fmt.Fprintf(w, "The input has ended. Checkpoint %d is saved in %s, so a run with that directory does not read it again.\n", r.checkpoint, stateDir)
	case saved:
		fmt.Fprintf(w, "Checkpoint %d is saved in %s, and the next run with that directory continues from it.\n", r.checkpoint, stateDir)
	case r.stopped && stateDir == "":
		fmt.Fprintln(w, "No checkpoint was kept. With --state-dir DIR, a run continues where the last one stopped.")
	case r.stopped:
		fmt.Fprintf(w, "The run was stopped while it started, and took no checkpoint. The next run with %s begins where this one did.\n", stateDir)
	}
	return w.Flush()
}
