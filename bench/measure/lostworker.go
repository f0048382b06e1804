// SPDX-License-Identifier: Apache-2.0

// This file measures how a topology without state goes on when one of its three workers is lost or moved. Both sides run the same JAR under
// gust's daemons, on Storm's worker and on the fast path.

package measure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	lostCrash       = "lost-crash"
	lostMachine     = "lost-machine"
	lostDrain       = "lost-drain"
	lostDrainFailed = "lost-drain-failed"
	lostHeld        = "lost-held"

	pipelineRate = 500
	// Storm's worker gets a shorter message timeout, because each of its samples takes one or two of them.
	pipelineTimeoutSecs = 300
	stormsTimeoutSecs   = 30
	pipelineHold        = time.Minute
	pipelineLimit       = 3 * time.Minute
)

func lostWorkers() Group {
	seconds := func(id, title string, target float64) report.Row {
		return report.Row{
			ID: id, Title: title, Stock: id + " stock", Gust: id + " gust", Beside: "Storm's worker, timeout 30 s", Unit: report.Seconds,
			Alone: true, Factor: target, Target: fmt.Sprintf("at most %g s", target),
		}
	}
	// A factor of 0 would only be printed, so a half stands for none.
	none := func(id, title string) report.Row {
		return report.Row{ID: id, Title: title, Gust: id + " gust", Unit: report.Tuples, Factor: 0.5, Target: "none"}
	}
	againstRelease := func(id string) report.Row {
		return report.Row{
			ID: id + "-" + releasedSide, Title: id + " against the last release, in turns", Stock: id + "-turns " + releasedSide, Gust: id + "-turns gust",
			Beside: "last release", Unit: report.Seconds, Factor: 1, Target: "no longer",
		}
	}
	return Group{ID: "lost-workers", Name: "a lost worker", Measure: measureLostWorkers, Rows: []report.Row{
		seconds(lostCrash, "kill -9 of one of three workers until the full rate is back and every lost tuple is acked", 6),
		seconds(lostMachine, "the same with its supervisor", 15),
		seconds(lostDrain, "longest pause of acks in a drain of its machine", 5),
		none(lostDrainFailed, "tuples that fail in that drain"),
		none(lostHeld, "tuples that fail after a crash while a surviving bolt holds them for a minute"),
		againstRelease(lostCrash), againstRelease(lostMachine), againstRelease(lostDrain),
		{
			ID: lostPoison, Title: "good records that are given up beside a bad one, with two retries", Stock: lostPoison + " stock", Gust: lostPoison + " gust",
			Beside: "Storm's worker, timeout 30 s", Unit: report.Tuples, Factor: 1, Target: "no more",
		},
		{
			ID: lostGrowth, Title: "growth of a sender of 500 kB tuples while its peer is away for a minute", Gust: lostGrowth + " gust", Unit: report.Bytes,
			Factor: 64 << 20, Target: "at most 64 MB",
		},
		{
			ID: "fast-workers-released", Title: "acked word count in two Java workers, against the last release", Stock: "fast-workers " + releasedSide,
			Gust: "fast-workers " + currentSide, Beside: "last release", Unit: report.PerSecond, Factor: 0.97, Target: "at least 0.97",
		},
		{
			ID: "acked-two-released", Title: "acked tuples between two Go workers, against the last release", Stock: "acked-two-" + releasedSide + " gust",
			Gust: "acked-two-" + currentSide + " gust", Beside: "last release", Unit: report.PerSecond, Factor: 0.97, Target: "at least 0.97",
		},
	}}
}

func measureLostWorkers(ctx context.Context, r *Run) error {
	for _, row := range []string{lostCrash, lostMachine, lostDrain, lostHeld} {
		if !r.wantsAny(row, row+"-failed") { // One drain gives two rows.
			continue
		}
		samples := map[string]int{"stock": r.LongReps, "gust": r.WorkerReps}
		if row == lostHeld {
			samples = map[string]int{"gust": r.LongReps}
		}
		for _, side := range []string{"stock", "gust"} {
			for i := 0; i < samples[side] && slices.Contains([]string{"", side}, r.Side); i++ {
				if err := r.disturbPipeline(ctx, row, row, side); err != nil {
					return fmt.Errorf("%s: %w", row, err)
				}
			}
		}
	}
	for _, row := range []string{lostCrash, lostMachine, lostDrain} {
		for i := 0; i < 2*r.WorkerReps && r.Wanted[row+"-"+releasedSide]; i++ {
			if err := r.disturbPipeline(ctx, row, row+"-turns", []string{releasedSide, "gust"}[i%2]); err != nil {
				return fmt.Errorf("%s against the last release: %w", row, err)
			}
		}
	}
	return errors.Join(r.measureHarm(ctx), r.measureLinksAgainstRelease(ctx))
}

// pipeline is one running sample.
type pipeline struct {
	*Run
	cluster *rig.Cluster
	hosts   []string
	series  string
	side    string
	// victim is a worker without the spout.
	victim gustcluster.Worker
}

// withPipeline takes one sample of a series on a running cluster. side is stock, gust or releasedSide.
func (r *Run) withPipeline(ctx context.Context, series, side string, limit time.Duration, sample func(context.Context, *pipeline) error) (err error) {
	p := &pipeline{Run: r, hosts: []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"}, series: series + " " + side, side: side}
	shape := rig.Shape{Slots: 2, Hosts: p.hosts, FastPath: side != "stock"}
	if side == releasedSide {
		if shape.Binary, err = testbed.Released(); err != nil {
			return err
		}
	}
	return r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		p.cluster = c
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		return sample(ctx, p)
	})
}

func (p *pipeline) conf() []string {
	timeout := pipelineTimeoutSecs
	if p.side == "stock" {
		timeout = stormsTimeoutSecs
	}
	return []string{"topology.workers=3", fmt.Sprint("topology.message.timeout.secs=", timeout), "topology.max.spout.pending=200"}
}

func (r *Run) disturbPipeline(ctx context.Context, row, series, side string) error {
	return r.withPipeline(ctx, series, side, pipelineLimit, func(ctx context.Context, p *pipeline) error {
		conf := append(p.conf(), fmt.Sprint("compat.rate=", pipelineRate), "compat.work.ms=3")
		if row == lostHeld {
			conf = append(conf, fmt.Sprint("compat.hold.secs=", int(pipelineHold.Seconds())), "topology.max.spout.pending=1000")
		}
		isWarm := func(events []rig.TupleEvent) bool { return len(withVerb(events, "acked")) > 20*pipelineRate }
		if _, err := p.start(ctx, "org.gust.compat.Pipeline", conf, isWarm); err != nil {
			return err
		}
		switch row {
		case lostDrain:
			return p.drain(ctx, series)
		case lostHeld:
			return p.crashBesideHeldTuples(ctx)
		}
		return p.lose(ctx, row == lostMachine)
	})
}

// start submits a topology, waits for the end of its warm-up, and returns the process of its spout.
func (p *pipeline) start(ctx context.Context, main string, conf []string, isWarm func([]rig.TupleEvent) bool) (int, error) {
	if err := p.cluster.SubmitByJar(ctx, main, "pipeline", conf...); err != nil {
		return 0, err
	}
	spout, err := p.awaitSpout(ctx, "the warm-up", isWarm)
	if err != nil {
		return 0, err
	}
	workers, err := p.cluster.RunningWorkers()
	if err != nil {
		return 0, err
	}
	p.victim = workers[slices.IndexFunc(workers, func(w gustcluster.Worker) bool { return w.PID != spout[0].PID })]
	return spout[0].PID, nil
}

func (p *pipeline) awaitSpout(ctx context.Context, what string, holds func([]rig.TupleEvent) bool) (events []rig.TupleEvent, _ error) {
	err := testbed.Await(ctx, what, 2*time.Second, func() (_ bool, err error) {
		events, err = p.cluster.TupleEvents("source")
		return err == nil && holds(events), err
	})
	return events, err
}

func (p *pipeline) lose(ctx context.Context, withSupervisor bool) error {
	var failed error
	loss := time.Now()
	if withSupervisor {
		failed = p.cluster.KillSupervisor(slices.Index(p.hosts, p.cluster.HostOf(p.victim)))
	}
	if err := errors.Join(failed, p.victim.Kill()); err != nil {
		return err
	}
	took, spout, err := p.awaitRecovery(ctx, loss)
	p.Say("%s: recovered after %.1f s, and %d tuples have failed", p.series, took.Seconds(), len(withVerb(spout, "failed")))
	p.Samples.AddTime(p.series, took)
	return err
}

func (p *pipeline) awaitRecovery(ctx context.Context, loss time.Time) (took time.Duration, spout []rig.TupleEvent, err error) {
	spout, err = p.awaitSpout(ctx, "the recovery", func(events []rig.TupleEvent) (isOver bool) {
		took, isOver = recoveryTime(events, pipelineRate, loss, events[len(events)-1].At)
		return isOver
	})
	return took, spout, err
}

func (p *pipeline) drain(ctx context.Context, series string) error {
	began := time.Now()
	if err := p.cluster.Command(ctx, "drain", p.cluster.HostOf(p.victim)); err != nil {
		return err
	}
	_, spout, err := p.awaitRecovery(ctx, time.Now())
	gap := longestAckGap(spout, began)
	failed := len(withVerb(spout, "failed"))
	p.Say("%s: no ack for %.1f s, and %d tuples have failed", p.series, gap.Seconds(), failed)
	p.Samples.AddTime(p.series, gap)
	p.Samples.Add(series+"-failed "+p.side, float64(failed))
	return err
}

// crashBesideHeldTuples waits until the survivors have finished all that they held at the crash.
func (p *pipeline) crashBesideHeldTuples(ctx context.Context) error {
	if err := errors.Join(p.victim.Kill(), pause(ctx, pipelineHold+5*time.Second)); err != nil {
		return err
	}
	spout, spoutErr := p.cluster.TupleEvents("source")
	bolt, boltErr := p.cluster.TupleEvents("hold")
	early := failedWhileHeld(spout, bolt)
	p.Say("%s: %d tuples have failed, %d of them while a surviving bolt held them", p.series, len(withVerb(spout, "failed")), early)
	p.Samples.Add(p.series, float64(early))
	return errors.Join(spoutErr, boltErr)
}
