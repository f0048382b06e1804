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
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// sitesReps is the most repetitions in this group, which has ten minutes.
	sitesReps = 3
	// sampled is how long a rate is taken for.
	sampled  = 5 * time.Second
	lineBits = 200e6
)

func betweenSites() Group {
	row := func(id, title string, unit report.Unit, factor float64, target, beside string) report.Row {
		r := report.Row{ID: id, Title: title, Gust: id, Unit: unit, Factor: factor, Target: target, Beside: beside}
		if beside != "" {
			r.Stock = id + " beside"
		}
		return r
	}
	const rate = report.PerSecond
	return Group{
		ID: "sites", Name: "between sites", Measure: measureSites,
		Rows: []report.Row{
			row("sites-line", "tuples of 100 bytes over 200 Mbit/s", rate, 0.9, "at least 0.9", "the line's rate"),
			row("sites-standby", "the same with a standby gateway that has each tuple", rate, 0.8, "at least 0.8", "no standby"),
			row("sites-blocked", "tuples to 99 bolts while the hundredth is blocked", rate, 0.95, "at least 0.95", "none blocked"),
			resumeRow(),
			lostSiteRow(),
			manySitesRow(),
		},
	}
}

// crossing is a pair of sites with a topology between them.
type crossing struct {
	*Run
	*standin.Ends
	pair *rig.Pair
	line *rig.Line
	// standby gives the near site a standby gateway.
	standby bool
}

func measureSites(ctx context.Context, r *Run) (err error) {
	if r.skips(rig.Gust) {
		return nil
	}
	for _, part := range []struct {
		rows    []string
		bolts   int
		tbf     string
		standby bool
		do      func(crossing, context.Context) error
	}{
		{[]string{"sites-line", "sites-standby"}, 1, "200mbit", false, crossing.slowLine},
		{[]string{"sites-standby"}, 1, "200mbit", true, crossing.mirrored},
		{[]string{"sites-blocked"}, 100, "", false, crossing.blocked},
	} {
		if !r.wantsAny(part.rows...) {
			continue
		}
		err = errors.Join(err, r.Lock.Hold(ctx, func() (err error) {
			c := crossing{Run: r, standby: part.standby}
			if part.tbf != "" {
				if c.line, err = rig.NewLine(part.tbf); err != nil {
					return err
				}
				defer func() { err = errors.Join(err, c.line.Remove()) }()
			}
			return c.run(ctx, part.bolts, part.do)
		}))
	}
	return errors.Join(err, measureResume(ctx, r), measureLostSite(ctx, r), measureManySites(ctx, r))
}

func (c crossing) run(ctx context.Context, bolts int, do func(crossing, context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	if c.pair, err = c.Site.NewPair(ctx, c.line, c.standby); err != nil {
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
		if err := c.Connect(ctx); err != nil {
			return err
		}
		return do(c, ctx)
	})
}

func (c crossing) reps() int { return min(c.Reps, sitesReps) }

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
	err := c.overLine(ctx, "sites-line", 100_000)
	c.Samples["sites-standby beside"] = c.Samples["sites-line"]
	return err
}

// mirrored fails if the standby is behind at several reports, because acks would not have waited for it.
func (c crossing) mirrored(ctx context.Context) error {
	if err := testbed.Await(ctx, "the standby gateway", 100*time.Millisecond, func() (bool, error) { return c.pair.Near.InSync(ctx) }); err != nil {
		return err
	}
	measured := make(chan error, 1)
	go func() { measured <- c.rates(ctx, "sites-standby", c.reps(), 1, 100_000) }()
	behind := 0
	for {
		select {
		case err := <-measured:
			if behind > 1 { // One report may fall into the moment in which the buffer is created.
				err = errors.Join(err, errors.New("the standby gateway fell behind"))
			}
			return err
		case <-time.After(sitestore.ReportInterval):
			if inSync, _ := c.pair.Near.InSync(ctx); !inSync {
				behind++
			}
		}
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
