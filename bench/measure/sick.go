// SPDX-License-Identifier: Apache-2.0

// This file measures a stateful topology while one of four supervisors has a disk that hangs or crawls, or a link that is cut.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	sickName       = "sick"
	sickReplica    = "sick-replica"
	sickPrimary    = "sick-primary"
	sickLink       = "sick-link"
	sickStarved    = "sick-starved"
	sickLoadLink   = "sick-load-link"
	sickLoadReboot = "sick-load-reboot"
	sickRebuild    = "sick-rebuild"
	sickSlow       = "sick-slow"
	sickBefore     = sickSlow + " before"
	sickTasks      = 4
	sickHosts      = 4
	sickLimit      = starvedFor + 5*time.Minute
	// sickWatch is how long acks are watched for a rate, and at least after a fault.
	sickWatch = 20 * time.Second
)

func sickMachines() Group {
	pause := func(id, fault string, limit time.Duration) report.Row {
		return report.Row{
			ID: id, Title: fault + ": longest pause of a task's acks", Gust: id,
			Unit: report.Seconds, Factor: limit.Seconds(), Target: fmt.Sprint("at most ", limit),
		}
	}
	rows := []report.Row{
		pause(sickReplica, "the disk of a replica host hangs", 10*time.Second),
		pause(sickLink, "the link from a replica host to the primary is cut", 10*time.Second),
		pause(sickPrimary, "the disk of the primary hangs", 15*time.Second),
		pause(sickLoadLink, "during a load, the link from a source to the primary is cut", 15*time.Second),
		pause(sickLoadReboot, "during a load, a source reboots; after its return", 5*time.Second),
		pause(sickRebuild, "a replica is rebuilt under a JAR, whose worker must not restart; after the verdict", time.Second),
		{
			ID: sickSlow, Title: "acks a minute after the primary has begun to take 500 ms for each write", Gust: sickSlow,
			Stock: sickBefore, Beside: "before", Unit: report.PerSecond, Factor: 0.8, Target: "at least 0.8 times",
		},
		{
			ID: sickStarved, Title: "hosts replaced in ten minutes with starved processors and no fault", Gust: sickStarved,
			Unit: report.Hosts, Factor: 0.5, Target: "none",
		},
	}
	return Group{ID: sickName, Name: "a sick machine", Rows: rows, Measure: func(ctx context.Context, r *Run) (failures error) {
		if r.skips(rig.Three) {
			return nil
		}
		if os.Geteuid() != 0 {
			r.Say("the rows of a sick machine are left out, because they need root to mount disks")
			return nil
		}
		for _, row := range rows {
			if r.Wanted[row.ID] {
				failures = errors.Join(failures, r.measureSick(ctx, row.ID))
			}
		}
		return failures
	}}
}

// sickRun is a cluster whose supervisors have a network namespace each, and a disk for their keyed state.
type sickRun struct {
	*Run
	*rig.Cluster
	disks  []testbed.LoopDisk
	states *statestore.Store
	// supervisors has the index of each supervisor, by its id.
	supervisors map[replica.Peer]int
}

// measureSick takes one sample of a row on a new cluster, because Nimbus remembers earlier faults.
func (r *Run) measureSick(ctx context.Context, row string) error {
	shape := rig.Shape{Slots: 2, Conf: []string{"gust.worker.cds.enabled: false", gustcluster.ReplacesEarly}}.SpacedOut(sickHosts)
	s := &sickRun{Run: r, supervisors: map[replica.Peer]int{}}
	removeSpaces := func() error { return nil }
	err := r.with(ctx, rig.Three, shape, func(c *rig.Cluster) (err error) {
		ctx, cancel := context.WithTimeout(ctx, sickLimit)
		defer cancel()
		s.Cluster = c
		if removeSpaces, err = c.AddSpaces(); err != nil {
			return err
		}
		if err := s.startDaemons(ctx); err != nil {
			return err
		}
		state, err := s.State(ctx)
		if err != nil {
			return err
		}
		defer state.Close()
		s.states = statestore.New(state)
		if row == sickRebuild {
			return s.rebuild(ctx)
		}
		return s.measureKeepers(ctx, row)
	})
	for _, disk := range s.disks {
		err = errors.Join(err, disk.Unmount())
	}
	if err := errors.Join(err, removeSpaces()); err != nil {
		return fmt.Errorf("%s: %w", row, err)
	}
	return nil
}

func (s *sickRun) startDaemons(ctx context.Context) error {
	for i := range sickHosts {
		disk, err := s.MountStateDisk(ctx, i)
		if err != nil {
			return err
		}
		s.disks = append(s.disks, disk)
	}
	if _, err := s.Start(ctx); err != nil {
		return err
	}
	for i := range sickHosts {
		id, err := s.SupervisorID(i)
		if err != nil {
			return err
		}
		s.supervisors[replica.Peer(id)] = i
	}
	return nil
}

// measureKeepers takes the sample of a row with the Go topology.
func (s *sickRun) measureKeepers(ctx context.Context, row string) error {
	primary, err := s.submitKeepers(ctx)
	if err != nil {
		return err
	}
	host := (primary + 1) % sickHosts
	switch row {
	case sickReplica:
		return s.hang(ctx, row, host)
	case sickPrimary:
		return s.hang(ctx, row, primary)
	case sickLink:
		return s.cut(ctx, row, host, primary)
	case sickLoadLink:
		return s.cutDuringLoad(ctx, primary)
	case sickLoadReboot:
		return s.rebootDuringLoad(ctx, primary)
	case sickStarved:
		return s.starve(ctx)
	default:
		return s.crawl(ctx, primary)
	}
}

// submitKeepers runs one worker until its states are full and all other supervisors have replicas of them. It returns its supervisor.
func (s *sickRun) submitKeepers(ctx context.Context) (primary int, _ error) {
	bundle, err := s.Site.NewBundle(ctx)
	if err != nil {
		return 0, err
	}
	l := load{spouts: 1, workers: 1, pending: 100, conf: map[string]any{
		"bench.rate": 2000, "bench.state.bytes": s.SickBytes / sickTasks, "bench.state.entry": 100, "bench.state.flush": true, evenShuffle: true,
	}}
	code := l.topology(s.Kind, bundle)
	code.Bolts[keeperID] = &storm.Bolt{BoltObject: l.own(s.Kind, ""), Common: shuffled(spoutID, common(sickTasks))}
	if err := s.submitLoad(ctx, s.Cluster, bundle, sickName, l, code); err != nil {
		return 0, err
	}
	if err := s.awaitKeepers(ctx, time.Time{}); err != nil {
		return 0, err
	}
	if primary, err = s.awaitSpread(ctx); err != nil {
		return 0, err
	}
	_, err = taskPause(ctx, s.Cluster, sickName, time.Now(), time.Now())
	return primary, err
}

// awaitKeepers waits until each task has been prepared after a time, and has then committed.
func (s *sickRun) awaitKeepers(ctx context.Context, after time.Time) error {
	return testbed.Await(ctx, "a commit of each task", 100*time.Millisecond, func() (bool, error) {
		ledgers, err := s.Ledgers(sickName, keeperID)
		committed := map[string]bool{}
		for _, l := range ledgers {
			if l.Opened.After(after) && len(l.Marks) > 0 {
				committed[l.Task()] = true
			}
		}
		return len(committed) == sickTasks, err
	})
}

// isAtRest reports whether a state is on its primary's disk and has its replicas.
func isAtRest(r statestore.Record) bool {
	bare := slices.ContainsFunc(r.Config.Copies, func(on []replica.Peer) bool { return len(on) == 0 })
	return r.Config.Opened && !bare && len(slices.Concat(r.Config.Learners...)) == 0
}

// awaitRecords waits until the record of each task meets a condition, and returns them.
func (s *sickRun) awaitRecords(ctx context.Context, what string, holds func(statestore.Record) bool) (records []statestore.Record, _ error) {
	err := testbed.Await(ctx, what, 200*time.Millisecond, func() (_ bool, err error) {
		records, _, err = s.states.Records(ctx)
		return len(records) >= sickTasks && !slices.ContainsFunc(records, func(r statestore.Record) bool { return !holds(r) }), err
	})
	return records, err
}

// awaitSpread waits until all supervisors have a part in each state, and returns the primary.
func (s *sickRun) awaitSpread(ctx context.Context) (primary int, _ error) {
	records, err := s.awaitRecords(ctx, "replicas on all supervisors", func(r statestore.Record) bool {
		return isAtRest(r) && len(r.Config.Peers()) == sickHosts
	})
	if err != nil {
		return 0, err
	}
	s.Say("%d MiB are in the state, which has its replicas", s.SickBytes>>20)
	return s.supervisors[records[0].Config.Owner], nil
}

// hang freezes a disk until its work is elsewhere.
func (s *sickRun) hang(ctx context.Context, row string, supervisor int) error {
	began := time.Now()
	thaw, err := s.disks[supervisor].Freeze(ctx)
	if err != nil {
		return err
	}
	return errors.Join(s.samplePause(ctx, row, began), thaw())
}

// cut drops the answers of a replica host to the primary.
func (s *sickRun) cut(ctx context.Context, row string, host, primary int) error {
	began := time.Now()
	if err := s.CutLink(host, primary); err != nil {
		return err
	}
	return s.samplePause(ctx, row, began)
}

// samplePause takes the longest pause from a moment until every state has its replicas again.
func (s *sickRun) samplePause(ctx context.Context, row string, began time.Time) error {
	if _, err := taskPause(ctx, s.Cluster, sickName, began, began.Add(sickWatch)); err != nil {
		return err
	}
	if _, err := s.awaitRecords(ctx, "all replicas", isAtRest); err != nil {
		return err
	}
	gap, err := taskPause(ctx, s.Cluster, sickName, began, time.Now())
	if err == nil {
		s.Samples.AddTime(row, gap)
		s.Say("%s: no ack for %.2f s, and all replicas after %.0f s", row, gap.Seconds(), time.Since(began).Seconds())
	}
	return err
}

// crawl compares the rate before a disk has become slow with that a minute later.
func (s *sickRun) crawl(ctx context.Context, supervisor int) error {
	if err := s.sampleRate(ctx, sickBefore); err != nil {
		return err
	}
	restore, err := s.disks[supervisor].Throttle(s.SupervisorPID(supervisor), 2)
	if err != nil {
		return err
	}
	if err = pause(ctx, time.Minute); err == nil {
		err = s.sampleRate(ctx, sickSlow)
	}
	return errors.Join(err, restore())
}

func (s *sickRun) sampleRate(ctx context.Context, series string) error {
	from := time.Now()
	if err := pause(ctx, sickWatch); err != nil {
		return err
	}
	spouts, err := s.Ledgers(sickName, spoutID)
	if err != nil {
		return err
	}
	var acks int64
	for _, l := range spouts {
		for i := 1; i < len(l.Marks); i++ {
			if l.Marks[i].At.After(from) {
				acks += l.Marks[i].Count - l.Marks[i-1].Count
			}
		}
	}
	s.Samples.Add(series, float64(acks)/time.Since(from).Seconds())
	return nil
}
