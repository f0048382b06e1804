// SPDX-License-Identifier: Apache-2.0

// This file holds the metrics that a reporter takes, and its loop.

package reporters

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/javacompat"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/internal/telemetry/histogram"
	"github.com/gust-stream/gust/internal/telemetry/reporters/spec"
)

const (
	// reportTimeout bounds one report to Graphite.
	reportTimeout = 10 * time.Second
	// lastReportTimeout bounds the report at the end, which must not hold up the exit of a worker.
	lastReportTimeout = 250 * time.Millisecond
)

// Kind is one of Dropwizard's kinds of metrics. They are reported in this order.
type Kind uint8

// The kinds of metrics.
const (
	Gauge Kind = iota
	Counter
	Meter
	Timer
)

// Metric is the current state of one metric.
type Metric struct {
	// Name is the name that Storm has for it, and that filters match.
	Name string
	Kind Kind
	// Value is a gauge's integer or floating-point number.
	Value any
	// Count is the total of a counter or a meter, and Times has all durations of a timer. The reporter computes the rates.
	Count int64
	Times *histogram.Snapshot
	// Path precedes the name in Graphite, where the name alone does not identify the process.
	Path string
	// Short and Of are the name without the dimensions, and the dimensions. Only workers' metrics have them.
	Short string
	Of    Dimensions
}

// Dimensions identify the task and the stream to which a worker's metric belongs.
type Dimensions struct {
	Topology, Host, Component, Stream string
	Task, Port                        int
}

// Source returns the current metrics. Each reporter has its own, and calls it from one goroutine.
type Source func(now time.Time) []Metric

// Env is what the reporters of a process share.
type Env struct {
	// Console takes the text of console reporters, one report in each call.
	Console io.Writer
	// LocalDir is storm.local.dir, which holds the default directory of CSV reporters.
	LocalDir string
	Log      *zap.Logger
}

// Reporter reports the metrics of a source.
type Reporter struct {
	spec.Reporter
	source  Source
	console io.Writer
	log     *zap.Logger
	timeout time.Duration
	started time.Time
	meters  map[string]*meter // by path and name
}

// New returns a reporter. It opens and starts nothing.
func New(settings spec.Reporter, source Source, env Env) *Reporter {
	settings.Dir = cmp.Or(settings.Dir, filepath.Join(env.LocalDir, "csvmetrics"))
	return &Reporter{
		Reporter: settings, source: source, console: env.Console, log: env.Log.With(zap.String("reporter", string(settings.Kind))),
		timeout: reportTimeout, started: time.Now(), meters: map[string]*meter{},
	}
}

// Run runs the reporters until ctx ends. Each then reports once more, as Dropwizard's do.
func Run(ctx context.Context, reporters ...*Reporter) {
	var running sync.WaitGroup
	for _, r := range reporters {
		running.Go(func() { _ = r.loop(ctx) }) // it logs its failures and goes on
	}
	running.Wait()
}

func (r *Reporter) loop(ctx context.Context) error {
	if language, _, _ := strings.Cut(r.Locale, "-"); language != "" && language != "en" {
		r.log.Warn("the locale of a metrics reporter has no effect; numbers and dates are written as in English", zap.String("locale", r.Locale))
	}
	for _, warning := range r.Warnings {
		r.log.Warn("a setting of a metrics reporter has no effect", zap.String("detail", warning))
	}
	failures := failurelog.NewPrompt(r.log, "metrics cannot be reported; reports are skipped", "metrics are reported again")
	ticker := time.NewTicker(r.Period)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastReportTimeout)
			defer cancel()
			if err := r.report(last, time.Now()); err != nil {
				r.log.Info("the last metrics were not reported", zap.Error(err))
			}
			return nil
		case <-ticker.C:
			if err := r.report(ctx, time.Now()); ctx.Err() == nil {
				failures.Report(err)
			}
		}
	}
}

// row is a metric with the statistics that the reporter has computed for it, in the reporter's units.
type row struct {
	Metric
	rates rates
	times times
}

// report writes one report, unless there is nothing in it.
func (r *Reporter) report(ctx context.Context, now time.Time) error {
	var rows []*row
	for _, m := range r.source(now) {
		if r.Dimensions {
			m.Name = cmp.Or(m.Short, m.Name)
		}
		if r.Filter == nil || r.Filter.MatchString(m.Name) {
			rows = append(rows, r.measure(m, now))
		}
	}
	slices.SortStableFunc(rows, func(a, b *row) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
	switch {
	case len(rows) == 0:
		return nil
	case r.Kind == spec.Graphite:
		return r.sendGraphite(ctx, now, rows)
	case r.Kind == spec.CSV:
		return r.writeCSV(now, rows)
	default:
		return r.printConsole(now, rows)
	}
}

// decimal returns a gauge's value if it is a floating-point number.
func decimal(value any) (float64, bool) {
	if short, ok := value.(float32); ok {
		f, _ := strconv.ParseFloat(strconv.FormatFloat(float64(short), 'g', -1, 32), 64) // widening it directly would add digits
		return f, true
	}
	f, ok := value.(float64)
	return f, ok
}

// gaugeText formats a gauge's value as Java's toString does.
func gaugeText(value any) string {
	if f, ok := decimal(value); ok {
		return javacompat.Double(f)
	}
	return fmt.Sprintf("%d", value)
}

// printable replaces the characters that end a line or control a terminal.
func printable(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) {
			return '-'
		}
		return r
	}, name)
}
