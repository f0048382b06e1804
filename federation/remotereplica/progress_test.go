// SPDX-License-Identifier: Apache-2.0

// This file tests that a state that has gone back in time does not replace its newer replica.

package remotereplica

import (
	"testing"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func (s *site) Progress(stateapi.Name) replica.Progress {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.progress
}

// startPrimary makes a new primary of the site's state begin, and waits until the record lists it.
func (s *site) startPrimary(t *testing.T, start replica.Start, done uint64) {
	t.Helper()
	s.change(func() { s.progress = replica.Progress{Start: start, Done: done} })
	often.Until(t, "the start in the record", func() bool {
		w, _ := s.StateWord(t.Context(), definition("count").Name)
		return len(w.Starts) > 0 && w.Starts[len(w.Starts)-1] == start
	})
}

// wentBack returns two sites whose replica has 20 changes, although a later primary has found only found of them. The gateway of the
// replica was down until a third primary had made more changes than that, of which one sets a to "restored".
func wentBack(t *testing.T, found uint64) (eu, us *site) {
	t.Helper()
	eu, us = replicated(t, multisite.Lag)
	first := replica.Progress{Start: replica.Start{At: 1}, Done: 20}
	eu.change(func() { eu.progress = first })
	often.Until(t, "the progress in the store", func() bool {
		return us.remoteStore.Load().entryOf(replicaKey{Topology: "counts-1", Task: 1, State: "count"}).Progress == first
	})
	us.stopStore()
	eu.startPrimary(t, replica.Start{At: 2, Found: found}, 50)
	testbed.Must(t, eu.write(t.Context(), eu.open(t, "count"), put("a", "restored")))
	eu.startPrimary(t, replica.Start{At: 3, Found: 50}, 50)
	us.startStore(t, 1<<28)
	return eu, us
}

func (s *site) awaitRival(t *testing.T) multisite.Rival {
	t.Helper()
	often.Until(t, "the conflict", func() bool { return len(s.replicaStatus().Rivals) == 1 })
	return s.replicaStatus().Rivals[0]
}

func (s *site) awaitProgress(t *testing.T, done uint64) {
	t.Helper()
	often.Until(t, "the new replica", func() bool {
		return s.remoteStore.Load().entryOf(replicaKey{Topology: "counts-1", Task: 1, State: "count"}).Progress.Done == done
	})
}

func TestARestoredStateDoesNotReplaceItsNewerReplica(t *testing.T) {
	t.Parallel()
	_, us := wentBack(t, 19)
	us.awaitRival(t)
	us.expectValue(t, "a", "1")
}

func TestARestartedStateReplacesItsReplica(t *testing.T) {
	t.Parallel()
	_, us := wentBack(t, 20)
	us.awaitProgress(t, 50)
	us.expectValue(t, "a", "restored")
}

func TestAnOperatorCanKeepARestoredState(t *testing.T) {
	t.Parallel()
	eu, us := wentBack(t, 19)
	def := definition("count")
	claim := replica.Claim{Def: def, From: "site:us", Site: "us", Stamp: us.awaitRival(t).Stamp, Replica: true}
	eu.change(func() {
		w := eu.records[def.Name]
		view := replica.View{Home: "m", Term: 1, Live: []replica.Candidate{{Peer: "m"}}, Claims: []replica.Claim{claim}}
		eu.records[def.Name] = w.Decide(view, []replica.Report{{Def: def, Keep: replica.KeepCurrent, Seen: w.Config.Stamp()}})
	})
	us.awaitProgress(t, 50)
	us.expectValue(t, "a", "restored")
}
