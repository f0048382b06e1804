// SPDX-License-Identifier: Apache-2.0

// This file formats Nimbus's answers. Names and errors come from topologies, so every line passes through termtext.Harmless.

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
	"github.com/gust-stream/gust/thrift/storm"
)

const ratesHead = "EMITTED/s\tACKED/s\tFAILED/s\tLATENCY\tCAPACITY"

// figure formats a number with three significant digits, or with all digits before the decimal point.
func figure(x float64) string {
	switch {
	case x >= 999.5e3:
		return fmt.Sprintf("%.2fM", x/1e6)
	case x >= 99.5:
		return fmt.Sprintf("%.0f", x)
	}
	return strconv.FormatFloat(x, 'g', 3, 64)
}

func rateCells(r monitor.Rates) []string {
	u := r.Unknown
	return []string{
		dashIf(u.Emitted, figure(r.Emitted)), dashIf(u.Acked, figure(r.Acked)), dashIf(u.Failed, figure(r.Failed)),
		dashIf(u.Latency, figure(r.Latency)+"ms"), dashIf(u.Capacity, percent(r.Capacity)),
	}
}

func dashIf(unknown bool, text string) string {
	if unknown {
		return "-"
	}
	return text
}

func secondsText(n int32) string { return (time.Duration(n) * time.Second).String() }

func siteLine(o *monitor.Overview) string {
	line := termtext.Linef("%s, %d of %d slots used, topologies: %d, %s", termtext.Plural(o.Supervisors, "supervisor"), o.UsedSlots, o.Slots, len(o.Topologies), termtext.Plural(len(causes(o.Problems)), "problem"))
	if o.Site != "" {
		return termtext.Linef("site %s: %s", o.Site, line)
	}
	return line
}

// statusOf adds the progress of an update to a topology's status.
func statusOf(t *monitor.Topology) string {
	if t.Update == "" {
		return t.Status
	}
	return t.Status + " (update " + t.Update + ")"
}

func topologyTable(all []monitor.Topology) []string {
	return termtext.Table("TOPOLOGY\tSTATUS\tUP\tWORKERS\t"+ratesHead, all, func(t *monitor.Topology) []string {
		return append([]string{t.Name, statusOf(t), secondsText(t.Uptime), strconv.Itoa(t.Workers)}, rateCells(t.Rates)...)
	})
}

func topologyLines(t *monitor.Topology) []string {
	rates := "no worker has reported statistics yet"
	latency := figure(t.Latency) + " ms"
	if t.Unknown.Latency {
		latency = "unknown"
	}
	switch {
	case t.Time == 0:
	case t.Unknown.Emitted:
		rates = "no worker has current statistics; the last are from " + termtext.Time(t.Time)
	case t.Unknown.Acked:
		rates = fmt.Sprintf("%s emitted per second; no spout has current statistics (%s)", figure(t.Emitted), termtext.Time(t.Time))
	default:
		rates = fmt.Sprintf("%s emitted, %s acked and %s failed per second, complete latency %s (%s)",
			figure(t.Emitted), figure(t.Acked), figure(t.Failed), latency, termtext.Time(t.Time))
	}
	size := termtext.Plural(t.Workers, "worker") + ", " + termtext.Plural(t.Executors, "executor")
	if t.Storm != "" {
		size += ", on Storm " + t.Storm
	}
	return []string{termtext.Linef("%s (%s): %s, %s", t.Name, t.ID, lifeOf(t), size), rates}
}

// lifeOf returns a topology's status with its uptime, or with its end if it has been killed.
func lifeOf(t *monitor.Topology) string {
	switch {
	case t.EndsAt != 0:
		return t.Status + ", ends at " + termtext.Time(t.EndsAt)
	case t.Status == storm.TopologyStatus_KILLED.String():
		return t.Status
	}
	return statusOf(t) + " for " + secondsText(t.Uptime)
}

func componentTable(all []monitor.Component) []string {
	return termtext.Table("COMPONENT\tKIND\tEXECUTORS\t"+ratesHead+"\t", all, func(c *monitor.Component) []string {
		var notes []string
		if len(c.Sites) > 0 {
			notes = append(notes, "in "+strings.Join(c.Sites, ", "))
		}
		if c.Regional {
			notes = append(notes, "regional")
		}
		if c.BackPressure {
			notes = append(notes, "full")
		}
		if c.Queued > 0 {
			notes = append(notes, fmt.Sprintf("%d queued", c.Queued))
		}
		if c.Silent > 0 {
			notes = append(notes, fmt.Sprintf("%d silent", c.Silent))
		}
		return slices.Concat([]string{c.ID, c.Kind, strconv.Itoa(c.Executors)}, rateCells(c.Rates), []string{strings.Join(notes, "; ")})
	})
}

func edgeTable(all []monitor.Edge) []string {
	return termtext.Table("FROM\tTO\tSTREAM\tGROUPING\tTUPLES/s\tFAILED/s\t", all, func(e *monitor.Edge) []string {
		note := ""
		if e.BackPressure {
			note = "held up"
		}
		rate, failed := dashIf(e.Silent, figure(e.Rate)), dashIf(e.Silent, figure(e.Failed))
		return []string{e.From, e.To, e.Stream, strings.TrimSpace(e.Grouping + " " + strings.Join(e.Fields, ",")), rate, failed, note}
	})
}

func slotTable(all []monitor.Slot) []string {
	return termtext.Table("WORKER\tUP\tCPU\tMEMORY\tEXECUTORS\tCOMPONENTS", all, func(s *monitor.Slot) []string {
		name := strings.TrimPrefix(fmt.Sprintf("%s/%s:%d", s.Site, s.Host, s.Port), "/")
		cpu, memory := "-", "-"
		if s.Usage != nil {
			cpu, memory = fmt.Sprintf("%.1f%%", s.Usage.CPU), termtext.Bytes(s.Usage.Memory)
		}
		return []string{name, secondsText(s.Uptime), cpu, memory, strconv.Itoa(s.Executors), strings.Join(s.Components, ", ")}
	})
}

// faultLines returns the first lines of each component's last error.
func faultLines(all []monitor.Component) (lines []string) {
	for i := range all {
		if e := all[i].Error; e != nil {
			lines = append(lines, termtext.Linef("Last error of %s, on %s:%d at %s:", all[i].ID, e.Host, e.Port, termtext.Time(e.Time)))
			text := strings.Split(strings.TrimSpace(e.Text), "\n")
			for _, line := range text[:min(len(text), 5)] {
				lines = append(lines, termtext.Linef("    %s", line))
			}
		}
	}
	return lines
}

// sparkLines draws the newest points of each series, as many as width leaves room for, from zero to their highest.
func sparkLines(h *monitor.History, width int) (lines []string) {
	bars := []rune("▁▂▃▄▅▆▇█")
	for i := 1; i < min(len(h.Series), len(h.Data)) && len(h.Data[i]) > 0; i++ {
		points, highest := h.Data[i][max(0, len(h.Data[i])-max(width-24, 1)):], 0.0
		for _, p := range points {
			if p != nil {
				highest = max(highest, *p)
			}
		}
		unknown := !slices.ContainsFunc(points, func(p *float64) bool { return p != nil })
		spark := []rune(strings.Repeat(" ", len(points)))
		for j, p := range points {
			if p != nil {
				spark[j] = bars[int(max(*p, 0)/max(highest, 1e-9)*float64(len(bars)-1))]
			}
		}
		lines = append(lines, termtext.Linef("%-10s %-11s %s", h.Series[i], "max "+dashIf(unknown, figure(highest)), string(spark)))
	}
	return lines
}

// PrintTopology prints a topology's problems, components, streams, workers and last errors. A dataflow has stages, splits and
// checkpoints in place of components and streams.
func PrintTopology(out io.Writer, f *monitor.Flow) error {
	if d := f.Dataflow; d != nil {
		return termtext.PrintLines(out, termtext.Paragraphs(
			flowLines(f), problemLines(f.Problems), stageTable(d.Stages), CrossingTable(d.Crossings),
			splitTable(firstSplits(d.Splits)), omittedSplits(d, len(firstSplits(d.Splits))),
			checkpointTable(d.Replicas), slotTable(f.Slots), faultLines(f.Components),
		))
	}
	return termtext.PrintLines(out, termtext.Paragraphs(
		topologyLines(&f.Topology), problemLines(f.Problems), componentTable(f.Components), adviceTable(f.Scaling),
		edgeTable(f.Edges), borderTable(f.Borders), slotTable(f.Slots), faultLines(f.Components),
	))
}
