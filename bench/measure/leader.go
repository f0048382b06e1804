// SPDX-License-Identifier: Apache-2.0

// This file measures the fail-over from the leading Nimbus to a standby.

package measure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// manyTopologies is the size of the cluster in the row leader-300. realWorkers of them run on a real supervisor.
	manyTopologies, realWorkers = 300, 2
	// afterFailover is how long workers are watched after a fail-over. Supervisors poll the new leader within it.
	afterFailover = 15 * time.Second
	// leaderPoll is the pause between two questions to the standby.
	leaderPoll = 10 * time.Millisecond
)

func leaders() Group {
	const killed = "kill -9 of the leading Nimbus until a submit succeeds"
	return Group{
		ID:   "leaders",
		Name: "fail-over of Nimbus",
		Rows: []report.Row{
			{
				ID: "leader-killed", Title: killed, Stock: "leader-killed stock", Gust: "leader-killed gust",
				Unit: report.Seconds, Factor: 1.0 / 4, Target: "at most 1/4",
			},
			{ID: "leader-killed-time", Title: killed, Gust: "leader-killed gust", Unit: report.Seconds, Factor: 5, Target: "at most 5 s"},
			{
				ID: "leader-silent", Title: "kill -STOP of the leading Nimbus until a submit succeeds", Stock: "leader-silent stock",
				Gust: "leader-silent gust", Unit: report.Seconds,
			},
			{
				ID: "leader-300", Title: "kill -9 of the leading Nimbus until the first scheduling pass over 300 topologies; no worker restarts",
				Gust: "leader-300 gust", Unit: report.Seconds, Factor: 1, Target: "at most 1 s",
			},
		},
		Measure: measureLeaders,
	}
}

func measureLeaders(ctx context.Context, r *Run) error {
	if err := r.recordTopology(ctx); err != nil {
		return err
	}
	for _, f := range []struct {
		row    string
		signal syscall.Signal
		wanted bool
	}{
		{"leader-killed", syscall.SIGKILL, r.Wanted["leader-killed"] || r.Wanted["leader-killed-time"]},
		{"leader-silent", syscall.SIGSTOP, r.Wanted["leader-silent"]},
	} {
		for _, kind := range []rig.Kind{rig.Stock, rig.Three} {
			for rep := 0; rep < r.LongReps && f.wanted && !r.skips(kind); rep++ {
				err := r.with(ctx, kind, rig.Shape{Hosts: []string{}, Standby: true}, func(c *rig.Cluster) error {
					return r.failLeader(ctx, c, f.row, f.signal)
				})
				if err != nil {
					return err
				}
			}
		}
	}
	shape := rig.Shape{Slots: realWorkers, Standby: true, Conf: []string{"gust.nimbus.detection.timeout.secs: 600"}} // for the stand-in
	for rep := 0; rep < r.LongReps && r.Wanted["leader-300"] && !r.skips(rig.Three); rep++ {
		if err := r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error { return r.failBusyLeader(ctx, c) }); err != nil {
			return err
		}
	}
	return nil
}

// startWithStandby starts a cluster, submits topologies, and returns when the standby has their blobs.
func (r *Run) startWithStandby(ctx context.Context, c *rig.Cluster, topologies int) error {
	if _, err := c.Start(ctx); err != nil {
		return err
	}
	if err := c.StartStandby(ctx); err != nil {
		return err
	}
	nimbus, err := c.Client(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = nimbus.Close() }() // all answers have been read
	location, err := upload(ctx, nimbus, r.Site.Jar)
	for i := 0; i < topologies && err == nil; i++ {
		err = r.submitAt(ctx, c, nimbus, fmt.Sprint("before-", i), location)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, takeOver)
	defer cancel()
	return testbed.Await(ctx, "two replicas of each topology", 100*time.Millisecond, func() (bool, error) {
		list, err := nimbus.GetTopologySummaries(ctx)
		for _, t := range list {
			for _, suffix := range []string{"-stormjar.jar", "-stormconf.ser", "-stormcode.ser"} {
				if n, err := nimbus.GetBlobReplication(ctx, t.ID+suffix); err != nil || n < 2 {
					return false, err
				}
			}
		}
		return true, err
	})
}

// awaitStandby asks the standby until done returns true.
func awaitStandby(ctx context.Context, c *rig.Cluster, what string, done func(*storm.NimbusClient) bool) error {
	ctx, cancel := context.WithTimeout(ctx, takeOver)
	defer cancel()
	return testbed.Await(ctx, what, leaderPoll, func() (bool, error) {
		conn, err := c.DialStandby(ctx)
		if err != nil {
			return false, err
		}
		return done(storm.NewNimbusClient(conn)), conn.Close()
	})
}

// failLeader measures the time from a signal to the leader until the standby has accepted a topology.
func (r *Run) failLeader(ctx context.Context, c *rig.Cluster, row string, signal syscall.Signal) error {
	if err := errors.Join(r.startWithStandby(ctx, c, 1), pause(ctx, 3*time.Second)); err != nil { // Storm registers before it downloads.
		return err
	}
	began := time.Now()
	c.SignalNimbus(signal)
	defer c.SignalNimbus(syscall.SIGKILL)
	err := awaitStandby(ctx, c, "the standby to lead", func(standby *storm.NimbusClient) bool {
		summary, err := standby.GetLeader(ctx)
		return err == nil && summary.Host != "localhost"
	})
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, takeOver)
	defer cancel()
	err = testbed.Await(limited, "a submit to succeed", leaderPoll, func() (bool, error) {
		nimbus, err := c.StandbyLeader(ctx)
		if err != nil {
			return false, err
		}
		return r.submit(ctx, c, nimbus, "after") == nil, nimbus.Close()
	})
	if err != nil {
		return err
	}
	took := time.Since(began)
	r.Samples.AddTime(row+" "+sideOf(c.Kind), took)
	r.Say("%s: %s: a submit succeeded after %.2f s", c.Kind, row, took.Seconds())
	return nil
}

// failBusyLeader measures the time until the standby has scheduled, and fails if that changes an assignment or restarts a worker.
func (r *Run) failBusyLeader(ctx context.Context, c *rig.Cluster) error {
	if err := r.startWithStandby(ctx, c, manyTopologies); err != nil {
		return err
	}
	state, err := c.State(ctx)
	if err != nil {
		return err
	}
	defer state.Close()
	info := &storm.SupervisorInfo{TimeSecs: time.Now().Unix(), Hostname: "stand-in"}
	for port := range int64(manyTopologies) {
		info.Meta = append(info.Meta, port+1)
	}
	// placement has the pids of the workers, and the start time and port of each executor.
	placement := func() (all []string, complete bool, err error) {
		pids, err := c.Workers()
		ids, err2 := state.Assignments(ctx)
		for _, id := range ids {
			if a, _ := state.Assignment(ctx, id); a != nil { // a missing one shows as a difference
				for e, at := range a.ExecutorNodePort {
					all = append(all, fmt.Sprint(id, e, at.Node, at.Port, a.ExecutorStartTimeSecs[e]))
				}
			}
		}
		all = append(all, fmt.Sprint(slices.Sorted(slices.Values(pids))))
		return slices.Sorted(slices.Values(all)), len(pids) == realWorkers && len(ids) == manyTopologies, errors.Join(err, err2)
	}
	var before []string
	limited, cancel := context.WithTimeout(ctx, takeOver)
	defer cancel()
	err = errors.Join(state.SetSupervisor(ctx, "stand-in", info), testbed.Await(limited, "all assignments", time.Second, func() (complete bool, err error) {
		before, complete, err = placement()
		return complete, err
	}), pause(ctx, afterFailover)) // the JVMs start meanwhile
	if err != nil {
		return err
	}
	began := time.Now()
	c.SignalNimbus(syscall.SIGKILL)
	err = awaitStandby(ctx, c, "the first scheduling pass", func(standby *storm.NimbusClient) bool {
		list, _ := standby.GetTopologySummaries(ctx) // it refuses until it leads
		return len(list) == manyTopologies && !slices.ContainsFunc(list, func(t *storm.TopologySummary) bool { return t.GetSchedStatus() == "" })
	})
	took := time.Since(began)
	if err := errors.Join(err, pause(ctx, afterFailover)); err != nil {
		return err
	}
	if after, _, err := placement(); err != nil || !slices.Equal(before, after) {
		return errors.Join(errors.New("the fail-over has changed an assignment or restarted a worker"), err)
	}
	r.Samples.AddTime("leader-300 gust", took)
	r.Say("%s: leader-300: scheduled after %.2f s", c.Kind, took.Seconds())
	return nil
}
