// SPDX-License-Identifier: Apache-2.0

// This file prints a report as Dropwizard's ConsoleReporter does.

package reporters

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/telemetry/reporters/spec"
)

const consoleWidth = 80

func (r *Reporter) printConsole(now time.Time, rows []*row) error {
	var order []Dimensions
	groups := map[Dimensions][]*row{}
	for _, m := range rows {
		var of Dimensions
		if r.Dimensions {
			of = m.Of
		}
		if groups[of] == nil {
			order = append(order, of)
		}
		groups[of] = append(groups[of], m)
	}
	var text bytes.Buffer
	for _, of := range order {
		if of != (Dimensions{}) {
			printDimensions(&text, of)
		}
		r.printGroup(&text, now, groups[of])
	}
	_, err := r.console.Write(text.Bytes())
	return err
}

func printDimensions(out *bytes.Buffer, of Dimensions) {
	fmt.Fprintf(out, "Using dimensions: \nhostname : %s\ncomponentId : %s\n", printable(of.Host), printable(of.Component))
	if of.Stream != "" {
		fmt.Fprintf(out, "streamId : %s\n", printable(of.Stream))
	}
	fmt.Fprintf(out, "port : %d\ntopologyId : %s\ntaskid : %d\n", of.Port, printable(of.Topology), of.Task)
}

func (r *Reporter) printGroup(out *bytes.Buffer, now time.Time, rows []*row) {
	banner := func(title, fill string) { fmt.Fprintln(out, title, strings.Repeat(fill, consoleWidth-len(title)-1)) }
	banner(now.Format("1/2/06, 3:04:05 PM"), "=")
	for i, m := range rows {
		if i == 0 || m.Kind != rows[i-1].Kind {
			fmt.Fprintln(out)
			banner("-- "+[...]string{"Gauges", "Counters", "Meters", "Timers"}[m.Kind], "-")
		}
		fmt.Fprintln(out, printable(m.Name))
		r.printRow(out, m)
	}
	out.WriteString("\n\n")
}

func (r *Reporter) printRow(out *bytes.Buffer, m *row) {
	if m.Kind == Gauge {
		fmt.Fprintf(out, "%20s %s\n", "value =", gaugeText(m.Value))
		return
	}
	fmt.Fprintf(out, "%20s %d\n", "count =", m.Count)
	lines := func(unit string, fields ...field) {
		for _, f := range fields {
			fmt.Fprintf(out, "%20s %.2f %s\n", f.name, f.value, unit)
		}
	}
	if m.Kind != Counter {
		lines(r.rateUnit(m.Kind), field{"mean rate =", m.rates.mean}, field{"1-minute rate =", m.rates.m1},
			field{"5-minute rate =", m.rates.m5}, field{"15-minute rate =", m.rates.m15})
	}
	if t := m.times; m.Kind == Timer {
		lines(spec.UnitName(r.DurationUnit), field{"min =", t.min}, field{"max =", t.max}, field{"mean =", t.mean}, field{"stddev =", t.stddev},
			field{"median =", t.p50}, field{"75% <=", t.p75}, field{"95% <=", t.p95}, field{"98% <=", t.p98}, field{"99% <=", t.p99},
			field{"99.9% <=", t.p999})
	}
}

// rateUnit returns the unit of a meter's or a timer's rates, such as "events/second".
func (r *Reporter) rateUnit(kind Kind) string {
	per := strings.TrimSuffix(spec.UnitName(r.RateUnit), "s")
	if kind == Timer {
		return "calls/" + per
	}
	return "events/" + per
}
