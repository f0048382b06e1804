// SPDX-License-Identifier: Apache-2.0

// This file measures a newcomer's first run: from an unpacked archive to the first acked tuple.

package measure

import (
	"context"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

func firstRun() Group {
	return Group{
		ID:   "first-run",
		Name: "first run",
		Rows: []report.Row{
			{
				ID: "demo", Title: "archive with Storm home unpacked, until the demo's first ack; stock started by its own script", Stock: "demo stock (script)",
				Gust: "demo gust", Unit: report.Seconds, Factor: 1.0 / 4, Target: "at most 1/4",
			},
			{
				ID: "demo-bare", Title: "archive with Storm home unpacked, until the demo's first ack; stock started by bare java commands", Stock: "demo stock",
				Gust: "demo gust", Unit: report.Seconds, Factor: 1.0 / 4, Target: "at most 1/4",
			},
		},
		Measure: measureFirstRun,
	}
}

func measureFirstRun(ctx context.Context, r *Run) error {
	for rep := range r.Reps {
		for _, kind := range []rig.Kind{rig.Gust, rig.Script, rig.Stock} {
			if r.skips(kind) || kind == rig.Script && !r.Wanted["demo"] || kind == rig.Stock && !r.Wanted["demo-bare"] {
				continue
			}
			if err := r.firstAck(ctx, kind); err != nil {
				return err
			}
			samples := r.Samples["demo "+string(kind)]
			r.Say("run %d: %s: start until the first ack %.2f s", rep+1, kind, samples[len(samples)-1])
		}
	}
	return nil
}

// firstAck adds one sample. Stock gets its topology as soon as its supervisor is registered.
func (r *Run) firstAck(ctx context.Context, kind rig.Kind) error {
	series := "demo " + string(kind)
	if kind.IsGust() {
		return r.Lock.Hold(ctx, func() error {
			ctx, cancel := context.WithTimeout(ctx, stepLimit)
			defer cancel()
			took, err := r.Site.Demo(ctx)
			if err == nil {
				r.Samples.AddTime(series, took)
			}
			return err
		})
	}
	return r.with(ctx, kind, rig.Shape{Slots: 2}, func(c *rig.Cluster) error {
		ctx, cancel := context.WithTimeout(ctx, stepLimit)
		defer cancel()
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		if err := c.SubmitByJar(ctx, rig.Main, "first", "topology.acker.executors=1", "topology.workers=1"); err != nil {
			return err
		}
		stamp, err := c.AwaitAck(ctx, "first", c.Began())
		if err == nil {
			r.Samples.AddTime(series, stamp.First.Sub(c.Began()))
		}
		return err
	})
}
