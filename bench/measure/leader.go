// SPDX-License-Identifier: Apache-2.0

// This file measures the fail-over from the leading Nimbus to a standby.

package measure

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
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
		},
		Measure: measureLeaders,
	}
}

func measureLeaders(ctx context.Context, r *Run) error {
	if err := r.recordTopology(ctx); err != nil {
		return err
	}
	for _, kind := range []rig.Kind{rig.Stock, rig.Three} {
		for rep := 0; rep < r.LongReps && !r.skips(kind); rep++ {
			err := r.with(ctx, kind, rig.Shape{Hosts: []string{}, Standby: true}, func(c *rig.Cluster) error { return r.failLeader(ctx, c) })
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// startWithStandby starts a cluster, submits a topology, and returns when the standby has its blobs.
func (r *Run) startWithStandby(ctx context.Context, c *rig.Cluster) error {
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
	if err := r.submit(ctx, c, nimbus, "before"); err != nil {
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

// failLeader measures the time from the kill of the leader until the standby has accepted a topology.
func (r *Run) failLeader(ctx context.Context, c *rig.Cluster) error {
	const row = "leader-killed"
	if err := errors.Join(r.startWithStandby(ctx, c), pause(ctx, 3*time.Second)); err != nil { // Storm registers before it downloads.
		return err
	}
	began := time.Now()
	c.SignalNimbus(syscall.SIGKILL)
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
