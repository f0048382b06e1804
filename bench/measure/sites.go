// SPDX-License-Identifier: Apache-2.0

// This file measures a pair of gateways; stock has nothing like them.

package measure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/bench/standin"
)

const (
	// sitesReps is the most repetitions in this group, which has ten minutes.
	sitesReps = 3
	// sampled is how long a rate is taken for. Tuples arrive in bursts of up to a round trip, which is to be 1 % of it.
	sampled  = 100 * longTrip
	lineBits = 200e6
	longTrip = 50 * time.Millisecond
)

func betweenSites() Group {
	row := func(id, title string, unit report.Unit, factor float64, target, beside string) report.Row {
		r := report.Row{ID: id, Title: title, Gust: id, Unit: unit, Factor: factor, Target: target, Beside: beside}
		if beside != "" {
			r.Stock = id + " beside"
		}
		return r
	}
	const s, rate = report.Seconds, report.PerSecond
	floor := row("sites-p50-floor", "the same beside two processes that only pass bytes on, over TLS", s, 0, "printed", "bare relays")
	floor.Gust = "sites-p50"
	spanning := func(step string) report.Row {
		r := row("sites-span-"+step, step+" until acked, of a topology whose bolt is in the site that is cut off", s, 0, "printed", "no site")
		r.Stock = "sites-cut-" + step + " beside"
		return r
	}
	return Group{
		ID: "sites", Name: "between sites", Measure: measureSites,
		Rows: []report.Row{
			row("sites-p50", "latency that two gateways add, p50", s, 150e-6, "at most 150 us", ""),
			floor,
			row("sites-p99", "latency that two gateways add, p99", s, 1e-3, "at most 1 ms", ""),
			row("sites-cpu-near", "processor time of the sending gateway for a tuple of 100 bytes", s, 0.7e-6, "at most 0.7 us", ""),
			row("sites-cpu-far", "processor time of the receiving gateway for a tuple of 100 bytes", s, 1e-6, "at most 1 us", ""),
			row("sites-line", "tuples of 100 bytes over 200 Mbit/s", rate, 0.9, "at least 0.9", "the line's rate"),
			row("sites-trip", "tuples over 200 Mbit/s with a round trip of 50 ms", rate, 0.98, "the same, within 2 %", "0 ms"),
			row("sites-trip-free", "tuples over a line without a rate, with a round trip of 50 ms", rate, 0.95, "the same, within 5 %", "0 ms"),
			row("sites-blocked", "tuples to 99 bolts while the hundredth is blocked", rate, 0.95, "at least 0.95", "none blocked"),
			row("sites-cut-submit", "submit until acked, the other site cut off", s, 1.1, "the same, within 10 %", "no site"),
			row("sites-cut-kill", "kill -9 of a worker until acked, the other site cut off", s, 1.1, "the same, within 10 %", "no site"),
			row("sites-cut-rebalance", "rebalance until acked, the other site cut off", s, 1.1, "the same, within 10 %", "no site"),
			spanning("submit"), spanning("kill"), spanning("rebalance"),
			lostSiteRow(lostSiteID, "killed"), lostSiteRow(silentSiteID, "silent"),
			manySitesRow("sites-many-calls", "calls handled", "calls", report.Calls),
			manySitesRow("sites-many-bytes", "memory held", "nimbus bytes", report.Bytes),
			manySitesRow("sites-many-cpu", "processor time", "nimbus cpu", s),
		},
	}
}

// crossing is a pair of sites with a topology between them.
type crossing struct {
	*Run
	*standin.Ends
	pair *rig.Pair
	line *rig.Line
}

func measureSites(ctx context.Context, r *Run) (err error) {
	if r.skips(rig.Gust) {
		return nil
	}
	for _, part := range []struct {
		rows   []string
		bolts  int
		remote bool
		tbf    string
		do     func(crossing, context.Context) error
	}{
		{[]string{"sites-p50", "sites-p50-floor", "sites-p99"}, 1, false, "", crossing.latency},
		{[]string{"sites-cpu-near", "sites-cpu-far"}, 1, false, "", crossing.cost},
		{[]string{"sites-line"}, 1, true, "200mbit", crossing.slowLine},
		{[]string{"sites-trip"}, 1, true, "", longLine("sites-trip", lineBits, 100_000)},
		{[]string{"sites-trip-free"}, 1, true, "", longLine("sites-trip-free", 0, 250_000)},
		{[]string{"sites-blocked"}, 100, false, "", crossing.blocked},
	} {
		if !r.wantsAny(part.rows...) {
			continue
		}
		err = errors.Join(err, r.Lock.Hold(ctx, func() (err error) {
			c := crossing{Run: r}
			if part.remote {
				if c.line, err = rig.NewLine(ctx, part.tbf, longTrip); err != nil {
					return err
				}
				defer func() { err = errors.Join(err, c.line.Remove()) }()
			}
			return c.run(ctx, part.bolts, part.do)
		}))
	}
	return errors.Join(err, measureCutOff(ctx, r), measureLostSite(ctx, r), measureManySites(ctx, r))
}

func (c crossing) run(ctx context.Context, bolts int, do func(crossing, context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	if c.pair, err = c.Site.NewPair(ctx, c.line); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.pair.Stop()) }()
	nimbus, err := c.pair.Near.Client(ctx)
	if err != nil {
		return err
	}
	t := load{spouts: 1, sinks: 1}.topology(rig.Stock, nil)
	for i := range bolts - 1 {
		t.Bolts[fmt.Sprint(sinkID, i)] = t.Bolts[sinkID]
	}
	jar, err := upload(ctx, nimbus, c.Site.Jar)
	if err == nil {
		err = nimbus.SubmitTopology(ctx, "over", jar, `{"gust.topology.sites": {"spout": "near", "*": "far"}, "topology.acker.executors": 1}`, t)
	}
	if err := errors.Join(err, nimbus.Close()); err != nil {
		return err
	}
	return standin.Run(ctx, c.pair, func(ctx context.Context, ends *standin.Ends) error {
		c.Ends = ends
		if _, err := c.Delays(ctx, 100, standin.Gateways); err != nil { // until all is connected
			return err
		}
		return do(c, ctx)
	})
}

func (c crossing) reps() int { return min(c.Reps, sitesReps) }

func (c crossing) latency(ctx context.Context) error {
	const n = 2000
	for range c.reps() {
		direct, err := c.Delays(ctx, n, standin.Nothing)
		if err != nil {
			return err
		}
		relayed, err := c.Delays(ctx, n, standin.Relays)
		if err != nil {
			return err
		}
		through, err := c.Delays(ctx, n, standin.Gateways)
		if err != nil {
			return err
		}
		for id, at := range map[string]int{"sites-p50": n / 2, "sites-p99": n * 99 / 100} {
			c.Samples.AddTime(id, through[at]-direct[at])
			c.Samples.AddTime(id+"-floor beside", relayed[at]-direct[at])
			c.Say("%s: %v through the gateways, %v through bare relays, %v without", id, through[at], relayed[at], direct[at])
		}
	}
	return nil
}

// rates floods, and after a warm-up takes samples of how many tuples a second the first bolts get.
func (c crossing) rates(ctx context.Context, series string, samples, bolts int, pending int64) error {
	stop, flooded := make(chan struct{}), make(chan error)
	go func() { flooded <- c.Flood(ctx, pending, stop) }()
	err := pause(ctx, 1500*time.Millisecond)
	for i := 0; i < samples && err == nil; i++ {
		before, began := c.Arrived(bolts), time.Now()
		if err = pause(ctx, sampled); err == nil {
			c.Samples.Add(series, float64(c.Arrived(bolts)-before)/time.Since(began).Seconds())
		}
	}
	close(stop)
	c.Say("%s: %.0f tuples a second", series, c.Samples[series])
	return errors.Join(err, <-flooded)
}

func (c crossing) cost(ctx context.Context) error {
	for range c.reps() {
		near, err1 := rig.CPU(c.pair.Near.Gateway)
		far, err2 := rig.CPU(c.pair.Far.Gateway)
		before := c.Arrived(1)
		if err := errors.Join(err1, err2, c.rates(ctx, "sites-rate", 1, 1, 30_000)); err != nil {
			return err
		}
		nearNow, err1 := rig.CPU(c.pair.Near.Gateway)
		farNow, err2 := rig.CPU(c.pair.Far.Gateway)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		tuples := float64(c.Arrived(1) - before)
		c.Samples.Add("sites-cpu-near", (nearNow-near).Seconds()/tuples)
		c.Samples.Add("sites-cpu-far", (farNow-far).Seconds()/tuples)
	}
	c.note("sites-cpu-near", "at %.2f million tuples a second", report.Median(c.Samples["sites-rate"])/1e6)
	return nil
}

// overLine measures a row, and notes what the line itself can do.
func (c crossing) overLine(ctx context.Context, id string, pending int64) error {
	if err := c.rates(ctx, id, c.reps(), 1, pending); err != nil {
		return err
	}
	limit, err := c.line.Limit(ctx)
	c.note(id, "%.0f Mbit/s in tuples; bare TCP carries %.0f on this line", report.Median(c.Samples[id])*standin.Size*8/1e6, limit/1e6)
	return err
}

func (c crossing) slowLine(ctx context.Context) error {
	c.Samples.Add("sites-line beside", lineBits/8/standin.Size)
	return c.overLine(ctx, "sites-line", 100_000)
}

// longLine has the long trip first, from the connection's start: TCP goes by the shortest that it has seen.
func longLine(id string, rate, pending int64) func(crossing, context.Context) error {
	return func(c crossing, ctx context.Context) error { // as a method of crossing
		c.line.Set(longTrip, rate)
		if err := c.overLine(ctx, id, pending); err != nil {
			return err
		}
		c.line.Set(0, rate)
		return c.rates(ctx, id+" beside", c.reps(), 1, pending)
	}
}

func (c crossing) blocked(ctx context.Context) error {
	for range c.reps() {
		err := errors.Join(c.rates(ctx, "sites-blocked beside", 1, 99, 200_000), c.Block(ctx), c.rates(ctx, "sites-blocked", 1, 99, 198_000), c.Unblock(ctx))
		if err != nil {
			return err
		}
	}
	return nil
}
