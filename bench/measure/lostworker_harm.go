// SPDX-License-Identifier: Apache-2.0

// This file measures the harm that recovery can do: the records that are given up beside a bad one, and the memory that a sender takes.

package measure

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	lostPoison = "lost-poison"
	lostGrowth = "lost-growth"

	hazardsMain = "org.gust.compat.Hazards"
	// poisonLimit allows for the three timeouts that Storm's worker takes.
	poisonLimit = 8 * time.Minute
)

func (r *Run) measureHarm(ctx context.Context) error {
	var failed error
	for _, side := range []string{"stock", "gust"} {
		for i := 0; i < r.LongReps && r.Wanted[lostPoison] && slices.Contains([]string{"", side}, r.Side); i++ {
			failed = errors.Join(failed, r.withPipeline(ctx, lostPoison, side, poisonLimit, giveUpBadRecord))
		}
	}
	for i := 0; i < r.LongReps && r.Wanted[lostGrowth]; i++ {
		failed = errors.Join(failed, r.withPipeline(ctx, lostGrowth, "gust", pipelineLimit, growWhileAway))
	}
	return failed
}

func giveUpBadRecord(ctx context.Context, p *pipeline) error {
	if err := p.cluster.SubmitByJar(ctx, hazardsMain, "pipeline", append(p.conf(), "compat.shape=poison", "compat.rate=200")...); err != nil {
		return err
	}
	var bad []rig.TupleEvent
	spout, err := p.awaitSpout(ctx, "the bad record to be given up, and all earlier ones to end", func(events []rig.TupleEvent) bool {
		bolt, _ := p.cluster.TupleEvents("pass") // The wait's limit reports a ledger that stays unreadable.
		bad = withVerb(bolt, "bad")
		return len(bad) > 0 && haveEnded(events, bad[0].ID, bad[len(bad)-1].At)
	})
	others := len(withVerb(spout, "abandoned")) - 1
	p.Say("%s: %d good records were given up in %d crashes", p.series, others, len(bad))
	p.Samples.Add(p.series, float64(others))
	return err
}

// haveEnded reports whether the bad record has been given up, and all records that were emitted before a time have had their last result.
func haveEnded(events []rig.TupleEvent, bad int64, before time.Time) bool {
	open := map[int64]bool{bad: true}
	for _, e := range withVerb(events, "emitted") {
		open[e.ID] = open[e.ID] || e.At.Before(before)
	}
	for _, e := range slices.Concat(withVerb(events, "acked"), withVerb(events, "abandoned")) {
		open[e.ID] = false
	}
	return !slices.Contains(slices.Collect(maps.Values(open)), true)
}

// growWhileAway samples the memory of the spout's worker for a minute in which no supervisor is there to replace another worker.
func growWhileAway(ctx context.Context, p *pipeline) error {
	const rate = 20
	conf := append(p.conf(), fmt.Sprint("compat.rate=", rate), "compat.pad=500000", "topology.worker.childopts=-Xmx192m")
	spout, err := p.start(ctx, hazardsMain, conf, func(events []rig.TupleEvent) bool { return len(events) > 20*rate })
	if err != nil {
		return err
	}
	before, err := testbed.PSS(spout)
	for i := range p.hosts {
		err = errors.Join(err, p.cluster.KillSupervisor(i))
	}
	err = errors.Join(err, p.victim.Kill())
	most := before
	for began := time.Now(); err == nil && time.Since(began) < time.Minute; err = errors.Join(err, pause(ctx, time.Second)) {
		var now int64
		now, err = testbed.PSS(spout)
		most = max(most, now)
	}
	p.Say("%s: the worker has grown from %d to %d MB", p.series, before>>20, most>>20)
	p.Samples.Add(p.series, float64(most-before))
	return err
}
