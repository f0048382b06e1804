// SPDX-License-Identifier: Apache-2.0

// This file measures how long acks stop while a stateful topology is replaced by its next version.

package measure

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	updateJar     = "update-jar"
	updateStorm   = "update-jar-storm"
	updateRescale = "update-rescale"
	updateBroken  = "update-broken"
	// updateAllowance is the series of the longest pauses that updateBroken may have.
	updateAllowance = "update-broken-allowance"
	// steadyFor is how long acks are watched before an update, and after the first of the new version.
	steadyFor = time.Second
)

func updates() Group {
	row := func(id, title string, limit time.Duration) report.Row {
		return report.Row{ID: id, Title: title, Gust: id, Unit: report.Seconds, Factor: limit.Seconds(), Target: fmt.Sprint("at most ", limit)}
	}
	rows := []report.Row{
		row(updateJar, "update of a stateful JAR with 1 million keys: longest time without an ack", 2*time.Second),
		{
			ID: updateStorm, Title: "the same, beside kill -w 0 and storm jar with Redis state", Stock: updateStorm, Gust: updateJar,
			Unit: report.Seconds, Factor: 0.1, Target: "at most 1/10",
		},
		row(updateRescale, "the same, from 4 to 8 stateful tasks", 5*time.Second),
		{
			ID: updateBroken, Title: "the same, to a build that crashes in prepare, until the old version acks again", Stock: updateAllowance, Gust: updateBroken,
			Beside: "3 good updates and 2 s", Unit: report.Seconds, Factor: 1, Target: "at most 1",
		},
		row(drainHost, "drain of a host with four workers and 512 MB of state: longest time without an ack, worst of five", 2*time.Second),
	}
	return Group{ID: "updates", Name: "updates and drains", Rows: rows, Measure: func(ctx context.Context, r *Run) (failures error) {
		for _, part := range []struct {
			wanted  bool
			measure func(context.Context) error
		}{
			{r.Wanted[updateStorm] && !r.skips(rig.Stock), r.redeployOnStorm},
			{(r.Wanted[updateJar] || r.Wanted[updateStorm] || r.Wanted[updateRescale] || r.Wanted[updateBroken]) && !r.skips(rig.Three), r.updateJar},
			{r.Wanted[drainHost] && !r.skips(rig.Three), r.drainHost},
		} {
			if part.wanted {
				failures = errors.Join(failures, part.measure(ctx))
			}
		}
		return failures
	}}
}

// updateShape has a second supervisor for the replicas. The health check is short, because it does not affect the pause.
func updateShape() rig.Shape {
	return rig.Shape{Slots: 1, Hosts: []string{"localhost", "127.0.0.2"}, FastPath: true, Conf: []string{"gust.update.healthy.secs: 1"}}
}

// ackGap waits until the JAR's spouts have acks from steadyFor after a moment. It returns the longest time without one since from, and
// how many tuples have failed. Those acks must come from a spout that has opened after from.
//
// It is for a topology with Storm's checkpoints. No task can ack a checkpoint before all have committed the previous one, so the pause of the
// spout is the longest of any task.
func ackGap(ctx context.Context, c *rig.Cluster, from, after time.Time) (gap time.Duration, failed int, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	err = testbed.Await(ctx, "acks of "+updateJar, 200*time.Millisecond, func() (done bool, _ error) {
		spouts, err := c.Ledgers(updateJar, spoutID)
		acks := []time.Time{from}
		gap, failed = 0, 0
		for _, l := range spouts {
			failed += l.Failed
			for _, m := range l.Marks {
				if m.At.After(from) {
					acks = append(acks, m.At)
				}
				steady := m.At.Sub(l.Marks[0].At) > steadyFor && m.At.Sub(after) > steadyFor
				if steady && l.Opened.After(from) {
					done = true
				}
			}
		}
		slices.SortFunc(acks, time.Time.Compare)
		for i := range acks[1:] {
			gap = max(gap, acks[i+1].Sub(acks[i]))
		}
		return done, err
	})
	return gap, failed, err
}

// replace takes one sample of the pause that do causes, unless series is "".
func (r *Run) replace(ctx context.Context, c *rig.Cluster, series string, do func() error) error {
	if c.Kind.IsGust() {
		if err := awaitReplicas(ctx, c); err != nil {
			return err
		}
	}
	began := time.Now()
	if err := do(); err != nil {
		return err
	}
	gap, failed, err := ackGap(ctx, c, began, began)
	if err == nil && failed > 0 && c.Kind.IsGust() {
		err = fmt.Errorf("%d tuples have failed in an update of %s", failed, updateJar)
	}
	if err == nil && series != "" {
		r.Samples.AddTime(series, gap)
		r.Say("%s: no ack for %.2f s", series, gap.Seconds())
	}
	return err
}

func jarConf(c *rig.Cluster, tasks int) []string {
	return []string{
		"compat.out=" + filepath.Join(c.Out(), updateJar), "bench.words=1000000", "bench.rate=2000", fmt.Sprint("bench.tasks=", tasks),
		"topology.state.checkpoint.interval.ms=100",
	}
}

func (r *Run) updateJar(ctx context.Context) error {
	return r.with(ctx, rig.Three, updateShape(), func(c *rig.Cluster) error {
		submit := func(tasks int, more ...string) func() error {
			return func() error {
				conf := append(jarConf(c, tasks), "topology.state.provider=io.github.guststream.state.KeyValueStateProvider")
				return c.UpdateByJar(ctx, rig.StateMain, updateJar, append(conf, more...)...)
			}
		}
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		began := time.Now()
		err := errors.Join(c.AwaitArchive(ctx), submit(4)())
		if err == nil {
			_, _, err = ackGap(ctx, c, began, began)
		}
		for rep := 0; rep < r.WorkerReps && err == nil && (r.Wanted[updateJar] || r.Wanted[updateStorm] || r.Wanted[updateBroken]); rep++ {
			err = r.replace(ctx, c, updateJar, submit(4))
		}
		for rep := 0; rep < r.WorkerReps && err == nil && r.Wanted[updateBroken]; rep++ {
			err = r.updateToBroken(ctx, c, submit(4, "bench.broken=true"))
		}
		for rep := 0; rep < r.WorkerReps && err == nil && r.Wanted[updateRescale]; rep++ {
			if rep > 0 {
				err = r.replace(ctx, c, "", submit(4))
			}
			if err == nil {
				err = r.replace(ctx, c, updateRescale, submit(8))
			}
		}
		return err
	})
}

// updateToBroken takes one sample of the pause that a failed update and its rollback cause. Tuples that the broken build has emitted may fail.
func (r *Run) updateToBroken(ctx context.Context, c *rig.Cluster, submit func() error) error {
	if err := awaitReplicas(ctx, c); err != nil {
		return err
	}
	began := time.Now()
	if err := submit(); err == nil || !strings.Contains(err.Error(), "was rolled back") {
		return errors.Join(errors.New("a broken build was not rolled back"), err)
	}
	gap, _, err := ackGap(ctx, c, began, time.Now())
	if err == nil {
		r.Samples.AddTime(updateBroken, gap)
		r.Samples.Add(updateAllowance, 3*report.Median(r.Samples[updateJar])+2)
		r.Say("%s: no ack for %.2f s", updateBroken, gap.Seconds())
	}
	return err
}

// redeployOnStorm kills through Thrift, and submits as soon as the name is free, so Storm is not charged for the JVM of "storm kill".
func (r *Run) redeployOnStorm(ctx context.Context) error {
	return r.with(ctx, rig.Stock, rig.Shape{Slots: 1}, func(c *rig.Cluster) error {
		redis, err := r.Site.NewRedis(ctx)
		if err != nil {
			return err
		}
		defer redis.Kill()
		submit := func() error {
			return c.SubmitByJar(ctx, rig.StateMain, updateJar, append(jarConf(c, 4), redis.Conf()...)...)
		}
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		nimbus, err := c.Client(ctx)
		if err != nil {
			return err
		}
		defer func() { _ = nimbus.Close() }() // it has answered
		began := time.Now()
		if err = submit(); err == nil {
			_, _, err = ackGap(ctx, c, began, began)
		}
		for rep := 0; rep < r.LongReps && err == nil; rep++ {
			err = r.replace(ctx, c, updateStorm, func() error {
				if err := nimbus.KillTopologyWithOpts(ctx, updateJar, &storm.KillOptions{WaitSecs: new(int32)}); err != nil {
					return err
				}
				free := func() (bool, error) { return nimbus.IsTopologyNameAllowed(ctx, updateJar) }
				return errors.Join(testbed.Await(ctx, "the name to be free", 20*time.Millisecond, free), submit())
			})
		}
		return err
	})
}

// submitLoad submits a topology with the Go program, and waits until Nimbus has finished if that was an update.
func (r *Run) submitLoad(ctx context.Context, c *rig.Cluster, b *rig.Bundle, name string, l load, code *storm.StormTopology) error {
	conf, err := l.confOf(r, c.Kind, c, name)
	if err != nil {
		return err
	}
	nimbus, err := c.Client(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = nimbus.Close() }() // it has answered
	location, err := upload(ctx, nimbus, b.Go)
	if err != nil {
		return err
	}
	if err := nimbus.SubmitTopology(ctx, name, location, conf, code); err != nil {
		return fmt.Errorf("submit: %w", err)
	}
	return testbed.Await(ctx, "a healthy version", 200*time.Millisecond, func() (bool, error) {
		h, err := update.HistoryCall().Ask(ctx, nimbus.NimbusClient, update.Query{Topology: name})
		return err == nil && h.Versions[len(h.Versions)-1].Status.Settled(), err
	})
}
