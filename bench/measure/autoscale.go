// SPDX-License-Identifier: Apache-2.0

// This file counts the steps in which autoscaling follows a load that rises fourfold and falls again.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	surge = "autoscale"
	// surgeRate keeps the two executors with which the bolt begins about 60 % busy.
	surgeRate   = 115
	surgeWindow = 3 * time.Second
	// surgeSettled is longer than the policy waits before it shrinks a bolt.
	surgeSettled = 8 * surgeWindow
	surgeLimit   = 4 * time.Minute
)

func autoscaling() Group {
	row := func(id, title string) report.Row {
		return report.Row{ID: id, Title: title, Gust: id, Unit: report.Steps, Factor: 3, Target: "at most 3"}
	}
	return Group{ID: surge, Name: "autoscaling", Measure: measureAutoscaling, Rows: []report.Row{
		row(surge+"-up", "steps until a bolt that waits for I/O has settled at four times the load"), row(surge+"-down", "the same when the load falls again"),
	}}
}

func measureAutoscaling(ctx context.Context, r *Run) error {
	queue := filepath.Join(r.Site.Dir, "queue")
	l := load{name: surge, spouts: 1, sinks: 2, workers: 1, pending: 200, conf: map[string]any{
		"bench.queue": queue, "bench.wait.ms": 10, "topology.stats.sample.rate": 1, "gust.update.healthy.secs": 2,
	}}
	for range r.LongReps {
		if err := errors.Join(os.RemoveAll(queue), os.Mkdir(queue, 0o755)); err != nil {
			return err
		}
		if err := r.onGoWorker(ctx, l, "executor.metrics.frequency.secs: 1"); err != nil {
			return err
		}
	}
	return nil
}

// surging is a queue that fills at a rate, whether or not the topology runs.
type surging struct {
	*work
	offered float64
	at      time.Time
}

func (w *work) surge(ctx context.Context) error {
	s := &surging{work: w, at: time.Now()}
	_, executors, err := s.settle(ctx, surgeRate, 2, surgeWindow)
	if err != nil {
		return err
	}
	bounds := monitor.Bounds{Max: 48, WindowSecs: int(surgeWindow.Seconds())}
	if _, err := monitor.AutoscaleCall().Ask(ctx, w.nimbus.NimbusClient, monitor.Autoscale{Topology: w.name, Component: sinkID, Bounds: bounds}); err != nil {
		return err
	}
	for i, id := range []string{surge + "-up", surge + "-down"} {
		began, before := time.Now(), executors
		var sizes []int
		if sizes, executors, err = s.settle(ctx, []float64{4 * surgeRate, surgeRate}[i], before, surgeSettled); err != nil {
			return err
		}
		if len(sizes) == 0 {
			return fmt.Errorf("%s: the bolt has stayed at %d executors", id, before)
		}
		w.Samples.Add(id, float64(len(sizes)))
		w.note(id, "from %d executors to %v", before, sizes)
		w.Say("%s: from %d executors to %v in %.0f s", id, before, sizes, (time.Since(began) - surgeSettled).Seconds())
	}
	return nil
}

// settle offers a rate until the bolt has kept its size, and the backlog has stayed below two seconds, for the time quiet.
func (s *surging) settle(ctx context.Context, rate float64, executors int, quiet time.Duration) (sizes []int, _ int, _ error) {
	ctx, cancel := context.WithTimeout(ctx, surgeLimit)
	defer cancel()
	queue := filepath.Join(s.Site.Dir, "queue")
	for since := time.Now(); time.Since(since) < quiet; {
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return nil, 0, fmt.Errorf("the bolt has not settled after the sizes %v: %w", sizes, err)
		}
		now := time.Now()
		s.offered, s.at = s.offered+rate*now.Sub(s.at).Seconds(), now
		written := os.WriteFile(filepath.Join(queue, "offered"), strconv.AppendInt(nil, int64(s.offered), 10), 0o644)
		taken, err := os.Stat(filepath.Join(queue, "taken"))
		if err := errors.Join(written, err); err != nil {
			return nil, 0, err
		}
		f, err := monitor.GetFlow.Ask(ctx, s.nimbus.NimbusClient, monitor.Query{Name: s.name})
		i := slices.IndexFunc(f.Components, func(c monitor.Component) bool { return c.ID == sinkID })
		if err != nil || i < 0 || s.offered-float64(taken.Size()) > 2*rate {
			since = now
		}
		if i >= 0 && f.Components[i].Executors != executors {
			executors, since = f.Components[i].Executors, now
			sizes = append(sizes, executors)
		}
	}
	return sizes, executors, nil
}
