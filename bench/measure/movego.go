// SPDX-License-Identifier: Apache-2.0

// This file measures how long tuples wait when a Go task is moved with its keyed state.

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
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	moveGo   = "move-go"
	keeperID = "keeper"
	// aroundMove is how long tuples are looked at before a move is asked for, and after it is made.
	aroundMove = 3 * time.Second
)

func moves() Group {
	rows := []report.Row{{
		ID: moveGo, Title: "a Go task with 512 MB of keyed state moves to another supervisor: the slowest tuple at the switch, from emit to ack",
		Gust: moveGo, Unit: report.Seconds, Factor: 0.2, Target: "under 200 ms",
	}}
	return Group{ID: "moves", Name: "tasks that move with their keyed state", Rows: rows, Measure: measureMoves}
}

func measureMoves(ctx context.Context, r *Run) (err error) {
	if r.skips(rig.Three) {
		return nil
	}
	site, inMemory := *r.Site, *r
	inMemory.Site = &site
	if site.Dir, err = os.MkdirTemp("/dev/shm", "gust-bench-"); err != nil { // else both machines would share one disk
		return fmt.Errorf("make a directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(site.Dir)) }()
	shape := rig.Shape{Slots: 1, Hosts: []string{"localhost", "127.0.0.2"}, Conf: []string{"gust.worker.cds.enabled: false"}}
	return inMemory.with(ctx, rig.Three, shape, func(c *rig.Cluster) error {
		ctx, cancel := context.WithTimeout(ctx, 2*recoveryLimit)
		defer cancel()
		bundle, err := r.Site.NewBundle(ctx)
		if err != nil {
			return err
		}
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		s := &side{Run: r, Cluster: c}
		if s.nimbus, err = c.Client(ctx); err != nil {
			return err
		}
		defer func() { _ = s.nimbus.Close() }() // it has answered
		if err := s.submitKeeper(ctx, bundle); err != nil {
			return err
		}
		for rep := range r.WorkerReps {
			if err := s.moveKeeper(ctx, rep); err != nil {
				return err
			}
		}
		return nil
	})
}

// submitKeeper runs a spout and the bolt with the state in one worker, an acker and a sink in another. It returns when the state is full.
func (s *side) submitKeeper(ctx context.Context, b *rig.Bundle) error {
	l := load{spouts: 1, sinks: 1, workers: 2, pending: 10_000, conf: map[string]any{
		"bench.rate": 1000, "bench.state.bytes": 512 << 20,
		"topology.message.timeout.secs": int(recoveryLimit.Seconds()),
	}}
	code := l.topology(s.Kind, b)
	code.Bolts[keeperID] = &storm.Bolt{BoltObject: l.own(s.Kind, ""), Common: shuffled(spoutID, common(1))}
	conf, err := l.confOf(s.Run, s.Kind, s.Cluster, moveGo)
	if err != nil {
		return err
	}
	location, err := upload(ctx, s.nimbus, b.Go)
	if err != nil {
		return err
	}
	if err := s.nimbus.SubmitTopology(ctx, moveGo, location, conf, code); err != nil {
		return fmt.Errorf("submit: %w", err)
	}
	_, err = s.awaitKeeper(ctx, 1)
	return err
}

// awaitKeeper waits until so many lives of the bolt have executed tuples, and says when the last one had its state.
func (s *side) awaitKeeper(ctx context.Context, lives int) (opened time.Time, err error) {
	err = testbed.Await(ctx, "the bolt with its state", 100*time.Millisecond, func() (bool, error) {
		ledgers, err := s.Ledgers(moveGo, keeperID)
		for _, l := range ledgers {
			if l.Opened.After(opened) {
				opened = l.Opened
			}
		}
		return len(slices.DeleteFunc(ledgers, func(l rig.Ledger) bool { return len(l.Marks) == 0 })) >= lives, err
	})
	return opened, err
}

// moveKeeper takes the bolt to the other worker.
func (s *side) moveKeeper(ctx context.Context, rep int) error {
	if err := pause(ctx, calm); err != nil {
		return err
	}
	asked := time.Now()
	if _, err := move.Ask(ctx, s.nimbus.NimbusClient, move.Request{Topology: moveGo, Component: keeperID}); err != nil {
		return err
	}
	switched, err := s.awaitKeeper(ctx, rep+2) // tuples that waited for the move are acked after this
	if err != nil {
		return err
	}
	// Acks of tuples that were emitted after the end say that the bolt has caught up.
	end := time.Now().Add(aroundMove)
	var spout rig.Ledger
	if err := testbed.Await(ctx, "acks after the move", 500*time.Millisecond, func() (bool, error) {
		ledgers, err := s.Ledgers(moveGo, spoutID)
		if err != nil {
			return false, err
		}
		if spout = ledgers[0]; len(ledgers) > 1 || spout.Failed > 0 {
			return false, fmt.Errorf("the spout was started %d times, and %d tuples failed", len(ledgers), spout.Failed)
		}
		return slices.ContainsFunc(spout.Times, func(t rig.Times) bool { return t.At.Add(-slices.Max(t.Took)).After(end) }), nil
	}); err != nil {
		return err
	}
	slowest := func(from, to time.Time) time.Duration { return slices.Max(append(spout.TookIn(from, to), 0)) }
	took := slowest(switched, time.Now())
	s.Samples.AddTime(moveGo, took)
	s.Say("run %d: %s: slowest tuple %s at the switch, %s in the %s of copying before it, %s without a move", rep+1, moveGo,
		took, slowest(asked, switched), switched.Sub(asked), slowest(asked.Add(-aroundMove), asked))
	return nil
}
