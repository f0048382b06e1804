// SPDX-License-Identifier: Apache-2.0

// This file measures the move of a Go task whose state changes by hundreds of megabytes while it is transferred.

package measure

import (
	"context"
	"fmt"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/move"
)

const (
	moveBusy = "move-busy"
	// busyChanges is how many entries of 1 KB the bolt changes for each of its 1,000 tuples a second.
	busyChanges = 25
	// busyBytes is the least that the state must change during a move.
	busyBytes = 256 << 20
)

func moveBusyRow() report.Row {
	return report.Row{
		ID: moveBusy, Title: "the same task moves while more than 256 MB of its state change: from the request until it runs on the target",
		Gust: moveBusy, Unit: report.Seconds, Factor: 60, Target: "succeeds, within 60 s",
	}
}

// moveBusyKeeper takes the bolt to the other worker, and checks that its state was migrated and not recovered from replicas.
func (s *side) moveBusyKeeper(ctx context.Context, rep int) error {
	state, err := s.State(ctx)
	if err != nil {
		return err
	}
	defer state.Close()
	asked := time.Now()
	if _, err := move.Ask(ctx, s.nimbus.NimbusClient, move.Request{Topology: moveGo, Component: keeperID}); err != nil {
		return err
	}
	var switched time.Time
	err = testbed.Await(ctx, "the end of the move", 500*time.Millisecond, func() (bool, error) { return hasMoved(ctx, state, rep+1) })
	if err == nil {
		switched, err = s.awaitKeeper(ctx, rep+2)
	}
	if err == nil {
		err = pause(ctx, calm) // the replicas settle, and Nimbus ends the migration
	}
	if err == nil {
		_, err = hasMoved(ctx, state, rep+1)
	}
	if err != nil {
		return err
	}
	ledgers, err := s.Ledgers(moveGo, keeperID)
	if err != nil {
		return err
	}
	changed := countedIn(ledgers, asked, switched) * busyChanges << 10
	s.Say("run %d: %s: %d MB changed in the %s of the move", rep+1, moveBusy, changed>>20, switched.Sub(asked))
	if changed <= busyBytes {
		return fmt.Errorf("only %d MB of the state changed during the move", changed>>20)
	}
	s.Samples.AddTime(moveBusy, switched.Sub(asked))
	return nil
}

// hasMoved reports whether Nimbus has made so many moves, and returns an error if one has failed.
func hasMoved(ctx context.Context, state *cluster.State, moves int) (bool, error) {
	events, err := state.Events(ctx)
	for _, e := range events {
		if e.Kind == cluster.MoveGivenUp || e.Kind == cluster.MoveByRecovery {
			return false, fmt.Errorf("the migration failed: %+v", e)
		}
		if e.Kind == cluster.ExecutorsMoved {
			moves--
		}
	}
	return moves <= 0, err
}

// countedIn returns how much the ledgers have counted in a span of time.
func countedIn(ledgers []rig.Ledger, from, to time.Time) (sum int64) {
	for _, l := range ledgers {
		for i := 1; i < len(l.Marks); i++ {
			if l.Marks[i-1].At.After(from) && l.Marks[i].At.Before(to) {
				sum += l.Marks[i].Count - l.Marks[i-1].Count
			}
		}
	}
	return sum
}
