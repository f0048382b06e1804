// SPDX-License-Identifier: Apache-2.0

// This file measures an update, a drain and the loss of a machine with a state of several gigabytes. The baseline of a load
// only sends bytes. On the same cores, a recovery also verifies checksums, copies the data to a tmpfs, applies the latest changes and
// answers look-ups.

package measure

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	largeRecovery = "large-recovery"
	largeLoad     = "large-load"
	largeLoadRate = "large-load-rate"
	largeUpdate   = "large-update"
	largeDrain    = "large-drain"
	largeName     = "large"
	largeTasks    = 4
	largeLimit    = time.Hour
)

func largeHosts() []string { return []string{"127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.5"} }

func largeState() Group {
	pause := func(id, title string) report.Row {
		return report.Row{ID: id, Title: title + ": longest time without an ack", Gust: id, Unit: report.Seconds, Factor: 2, Target: "at most 2 s"}
	}
	return Group{ID: largeName, Name: "a large state", Measure: measureLarge, Rows: []report.Row{
		pause(largeUpdate, "update of a topology with a large state"),
		pause(largeDrain, "drain of its machine"),
		{
			ID: largeRecovery, Title: "from the verdict on its lost machine until all tasks have committed", Gust: largeRecovery,
			Unit: report.Seconds, Factor: 2, Target: "at most 2 s",
		},
		{
			ID: largeLoad, Title: "from that verdict until the whole state has arrived", Gust: largeLoad,
			Stock: largeLoad + " baseline", Beside: "its replicas from disk over TCP", Unit: report.Seconds, Factor: 2, Target: "at most 2 times",
		},
		{
			ID: largeLoadRate, Title: "acked tuples during that load, of 2,000 offered", Gust: largeLoadRate,
			Unit: report.PerSecond, Factor: 1000, Target: "at least 1,000",
		},
	}}
}

// largeRun is a cluster on which one worker has the whole state.
type largeRun struct {
	*Run
	*rig.Cluster
	hosts  []string
	bundle *rig.Bundle
	state  *cluster.State
}

func measureLarge(ctx context.Context, r *Run) error {
	if r.skips(rig.Three) {
		return nil
	}
	hosts := largeHosts()
	shape := rig.Shape{Slots: 2, Hosts: hosts, Conf: []string{"gust.worker.cds.enabled: false", "gust.update.healthy.secs: 1"}}
	return r.with(ctx, rig.Three, shape, func(c *rig.Cluster) (err error) {
		ctx, cancel := context.WithTimeout(ctx, largeLimit)
		defer cancel()
		l := &largeRun{Run: r, Cluster: c, hosts: hosts}
		if l.bundle, err = r.Site.NewBundle(ctx); err != nil {
			return err
		}
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		if l.state, err = c.State(ctx); err != nil {
			return err
		}
		defer l.state.Close()
		if err := l.fill(ctx); err != nil {
			return err
		}
		for _, step := range []struct {
			rows    []string
			measure func(context.Context) error
		}{{[]string{largeUpdate}, l.update}, {[]string{largeDrain}, l.drain}, {[]string{largeRecovery, largeLoad, largeLoadRate}, l.lose}} {
			if !slices.ContainsFunc(step.rows, func(row string) bool { return r.Wanted[row] }) {
				continue
			}
			if err := l.awaitRest(ctx); err != nil {
				return err
			}
			if err := step.measure(ctx); err != nil {
				return fmt.Errorf("%s: %w", step.rows[0], err)
			}
		}
		return nil
	})
}

// deploy submits the topology, or updates it.
func (l *largeRun) deploy(ctx context.Context) error {
	topology := load{spouts: 1, workers: 1, pending: 1000, conf: map[string]any{
		"bench.rate": 2000, "bench.state.bytes": l.LargeBytes / largeTasks, "bench.state.entry": 100,
		"bench.state.flush": true, "gust.topology.update": true,
	}}
	code := topology.topology(l.Kind, l.bundle)
	code.Bolts[keeperID] = &storm.Bolt{BoltObject: topology.own(l.Kind, ""), Common: shuffled(spoutID, common(largeTasks))}
	return l.submitLoad(ctx, l.Cluster, l.bundle, largeName, topology, code)
}

// fill submits the topology, whose tasks fill their states before they take tuples.
func (l *largeRun) fill(ctx context.Context) error {
	if err := l.deploy(ctx); err != nil {
		return err
	}
	if _, err := l.awaitCommits(ctx, time.Time{}); err != nil {
		return err
	}
	l.Say("%d MB are in the state", l.LargeBytes/1e6)
	return nil
}

// awaitReplicas waits until every shard has its replica and no other is being built.
func (l *largeRun) awaitReplicas(ctx context.Context) error {
	return testbed.Await(ctx, "all replicas", 200*time.Millisecond, func() (bool, error) {
		records, _, err := statestore.New(l.state).Records(ctx)
		unfinished := func(r statestore.Record) bool {
			bare := slices.ContainsFunc(r.Config.Copies, func(on []replica.Peer) bool { return len(on) == 0 })
			return bare || len(slices.Concat(r.Config.Learners...)) > 0
		}
		return len(records) >= largeTasks && !slices.ContainsFunc(records, unfinished), err
	})
}

// awaitRest waits for the replicas, and then until tuples are acked.
func (l *largeRun) awaitRest(ctx context.Context) error {
	err := l.awaitReplicas(ctx)
	if err != nil {
		return err
	}
	l.Say("the state has its replicas")
	_, err = taskPause(ctx, l.Cluster, largeName, time.Now(), time.Now())
	return err
}

// awaitCommits returns the time by which all tasks that were prepared after since had committed.
func (l *largeRun) awaitCommits(ctx context.Context, since time.Time) (last time.Time, err error) {
	err = testbed.Await(ctx, "a commit of each task", time.Second, func() (bool, error) {
		ledgers, err := l.Ledgers(largeName, keeperID)
		ledgers = slices.DeleteFunc(ledgers, func(one rig.Ledger) bool { return one.Opened.Before(since) || len(one.Marks) == 0 })
		for _, one := range ledgers {
			if one.Marks[0].At.After(last) {
				last = one.Marks[0].At
			}
		}
		return len(ledgers) >= largeTasks, err
	})
	return last, err
}

// pause takes a sample of the longest time without an ack while do runs.
func (l *largeRun) pause(ctx context.Context, row string, do func() error) error {
	began := time.Now()
	if err := watchReplicas(ctx, l.Cluster, do); err != nil {
		return err
	}
	took := time.Since(began)
	gap, err := taskPause(ctx, l.Cluster, largeName, began, time.Now())
	if err != nil {
		return err
	}
	l.Samples.AddTime(row, gap)
	l.note(row, "with %d MB it took %.0f s in all", l.LargeBytes/1e6, took.Seconds())
	l.Say("%s: no ack for %.2f s, of %.1f s in all", row, gap.Seconds(), took.Seconds())
	return nil
}

func (l *largeRun) update(ctx context.Context) error {
	return l.pause(ctx, largeUpdate, func() error { return l.deploy(ctx) })
}

func (l *largeRun) drain(ctx context.Context) error {
	primary, err := l.primary()
	if err != nil {
		return err
	}
	if err := l.pause(ctx, largeDrain, func() error { return l.Command(ctx, "drain", l.hosts[primary]) }); err != nil {
		return err
	}
	return l.Command(ctx, "drain", l.hosts[primary], "--undo")
}

// primary returns the supervisor that runs the worker.
func (l *largeRun) primary() (int, error) {
	for i := range l.hosts {
		pids, err := l.AllWorkersOf(i)
		if err != nil || len(pids) > 0 {
			return i, err
		}
	}
	return 0, errors.New("no supervisor runs the worker")
}

// baseline stops the cluster, so that sending the replicas has the machine to itself.
func (l *largeRun) baseline(ctx context.Context, primary int, size int64) error {
	if err := l.Stop(); err != nil {
		return err
	}
	syscall.Sync()
	if err := l.UncacheReplicas(); err != nil {
		return err
	}
	began := time.Now()
	bytes, err := l.SendReplicas(ctx, primary, size)
	if err != nil {
		return err
	}
	took := time.Since(began)
	l.Samples.AddTime(largeLoad+" baseline", took)
	l.Say("%d MB of replicas were read and sent in %.2f s", bytes/1e6, took.Seconds())
	return nil
}

func (l *largeRun) lose(ctx context.Context) error {
	primary, err := l.primary()
	if err != nil {
		return err
	}
	size, err := l.StateMemoryOf(primary)
	if err := errors.Join(err, pause(ctx, calm), l.UncacheReplicas()); err != nil {
		return err
	}
	loads, err := l.LoggedByAll(loadEnded)
	if err != nil {
		return err
	}
	before := l.prepares()
	killed := time.Now()
	if err := l.LoseMachine(primary); err != nil {
		return err
	}
	loaded, err := l.awaitLoads(ctx, loads+largeTasks)
	if err != nil {
		return err
	}
	committed, err := l.awaitCommits(ctx, killed)
	if err != nil {
		return err
	}
	if prepares := l.prepares() - before; prepares != largeTasks {
		return fmt.Errorf("%d tasks were prepared %d times", largeTasks, prepares)
	}
	verdict, err := l.verdict(ctx)
	if err != nil {
		return err
	}
	took := committed.Sub(verdict)
	l.Samples.AddTime(largeRecovery, took)
	l.note(largeRecovery, "with %d MB, the whole outage took %.1f s", l.LargeBytes/1e6, committed.Sub(killed).Seconds())
	l.Say("%s: %.2f s after the verdict", largeRecovery, took.Seconds())
	load := loaded.Sub(verdict)
	l.Samples.AddTime(largeLoad, load)
	l.Say("%s: %.2f s after the verdict", largeLoad, load.Seconds())
	if err := l.sampleRate(killed, committed, loaded); err != nil {
		return err
	}
	return l.baseline(ctx, primary, size)
}

// loadEnded is what a supervisor logs when all keys of a state have arrived.
const loadEnded = "state was recovered from its replicas"

// awaitLoads returns the time at which so many loads had ended.
func (l *largeRun) awaitLoads(ctx context.Context, count int) (time.Time, error) {
	said := time.Now()
	err := testbed.Await(ctx, "the end of the loads", 50*time.Millisecond, func() (bool, error) {
		if time.Since(said) > 10*time.Second {
			said = time.Now()
			l.sayProgress(ctx)
		}
		ended, err := l.LoggedByAll(loadEnded)
		return ended >= count, err
	})
	return time.Now(), err
}

// sampleRate takes a sample of the acks between two times. No tuple may have failed since the loss.
func (l *largeRun) sampleRate(lost, from, until time.Time) error {
	if until.Sub(from) < time.Second {
		l.Say("%s: the load was too short for a rate", largeLoadRate)
		return nil
	}
	spouts, err := l.Ledgers(largeName, spoutID)
	if err != nil {
		return err
	}
	var acked int64
	for _, spout := range spouts {
		if spout.Opened.Before(lost) {
			continue
		}
		if spout.Failed > 0 {
			return fmt.Errorf("%d tuples have failed", spout.Failed)
		}
		acked += countAt(spout.Marks, until) - countAt(spout.Marks, from)
	}
	rate := float64(acked) / until.Sub(from).Seconds()
	l.Samples.Add(largeLoadRate, rate)
	l.Say("%s: %.0f tuples a second", largeLoadRate, rate)
	return nil
}

// countAt returns the count of the last mark up to a time.
func countAt(marks []rig.Mark, at time.Time) (count int64) {
	for _, m := range marks {
		if !m.At.After(at) {
			count = m.Count
		}
	}
	return count
}

// prepares counts the calls of the bolt's Prepare so far.
func (l *largeRun) prepares() int {
	files, _ := filepath.Glob(filepath.Join(l.Out(), largeName, "prepare-*")) // the pattern is valid
	return len(files)
}

// sayProgress repeats what gust topology says about the recovery.
func (l *largeRun) sayProgress(ctx context.Context) {
	out, _ := l.Output(ctx, "topology", largeName) // the measurement does not depend on it
	if progress := regexp.MustCompile(`from its replicas: .*`).FindString(out); progress != "" {
		l.Say("gust topology: %s", progress)
	}
}
