// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file tests that a report of HasState which reaches Nimbus late does not vouch for a state that is only in memory.

import (
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// delay keeps a report from Nimbus while that is slow.
func (s *site) delay(r replica.Report) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.slow {
		s.delayed = append(s.delayed, r)
	}
	return s.slow
}

// setSlow begins or ends the delay of reports, and drops the delayed reports.
func (s *site) setSlow(slow bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.slow = slow
	s.delayed = nil
}

func (s *site) awaitDelayed(what string, matches func(replica.Report) bool) (found replica.Report) {
	s.t.Helper()
	s.until(what, func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		i := slices.IndexFunc(s.delayed, matches)
		if i >= 0 {
			found = s.delayed[i]
		}
		return i >= 0
	})
	return found
}

func (s *site) recordReads() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reads
}

// recoverUnheard recovers a state onto the disk of m1, and returns the report of that, which Nimbus has not applied.
func recoverUnheard(t *testing.T, s *site) (*bolt, replica.Report) {
	t.Helper()
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 3000))
	s.awaitReplicated(b.def)
	s.lose("m0")
	s.setSlow(true)
	s.move(b.def, "m1")
	return b, s.awaitDelayed("the state is on disk", func(r replica.Report) bool { return r.HasState && r.From == "m1" })
}

// reboot restarts the bolt's machine without its shared memory, and opens the state again.
func (s *site) reboot(b *bolt) {
	s.t.Helper()
	b.m.stop()
	b.must(errors.Join(os.RemoveAll(b.m.memory), os.Mkdir(b.m.memory, 0o700)))
	s.start(b.m.id)
	b.open(s.machines[b.m.id])
}

func TestARestartKeepsARecoveredStateThatIsOnDisk(t *testing.T) {
	t.Parallel()
	s := newSite(t, 2, 4)
	b, late := recoverUnheard(t, s)
	s.machines["m1"].stop()
	s.setSlow(true)
	blockSnapshots(t, s.machines["m1"])
	s.start("m1")
	s.repair()
	s.awaitDelayed("the new process has the state", func(r replica.Report) bool { return r.HasState || r.InMemory })
	s.setSlow(false)
	s.decide(b.def.Name, late)
	b.open(s.machines["m1"])
	b.commit(2, values(2, 300))
	s.reboot(b)
	b.check()
}

func TestALateReportOpensNoUnsavedState(t *testing.T) {
	t.Parallel()
	for _, ending := range []string{"Saved", "Rebooted"} {
		t.Run(ending, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, 2, 4)
			b, late := recoverUnheard(t, s)
			m := s.machines["m1"]
			unblock := blockSnapshots(t, m)
			b.must(m.store.Evict(t.Context(), b.def.Name))
			s.setSlow(true)
			m.peers.Damaged(b.def.Name)
			s.awaitDelayed("the state was fetched again", func(r replica.Report) bool { return r.InMemory && !r.Loading })
			before := s.recordReads()
			s.decide(b.def.Name, late)
			s.setSlow(false) // A repeated report of InMemory that overtook the late one would rightly permit writes.
			b.open(m)
			s.until("the primary has tried twice to open the state", func() bool {
				if _, err := m.store.Write(t.Context(), b.session, batchOf(values(2, 1))); !errors.Is(err, stateapi.ErrNotReady) {
					t.Fatalf("a write before the state is on disk: %v", err)
				}
				return s.recordReads() >= before+2
			})
			if ending == "Saved" {
				unblock()
			} else {
				s.reboot(b)
			}
			b.commit(2, values(2, 300))
			b.check()
		})
	}
}
