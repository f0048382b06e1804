// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file tests that the long work for which a client waits is reported as progress.

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// severalChunks returns entries of two megabytes in all.
func severalChunks() map[string]string {
	all := map[string]string{}
	for i := range 2000 {
		all[fmt.Sprint("large-", i)] = fmt.Sprintf("%01000d", i)
	}
	return all
}

// awaitPhase waits until a machine reports that a phase of its work on a state has advanced.
func (s *site) awaitPhase(m *machine, def stateapi.Definition, phase stateapi.Phase) {
	s.t.Helper()
	s.until("bytes are "+string(phase), func() bool {
		p := m.store.Progress(def.Name)
		return p.Phase == phase && p.Done > 0 && p.Steps > 0
	})
}

func TestARecoveryReportsItsProgress(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 1)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, severalChunks())
	s.answerDelay = 20 * time.Millisecond
	s.start("m1")
	s.awaitReplicated(b.def)
	s.lose("m0")
	s.loads.hold()
	s.loads.admit(int(b.def.Shards) - 1)
	s.move(b.def, "m1")
	s.awaitPhase(s.machines["m1"], b.def, stateapi.PhaseFetching)
	s.loads.open()
	b.open(s.machines["m1"])
	s.until("no work is left", func() bool { return len(b.m.store.Works()) == 0 })
	b.check()
}

// Commits wait for a replica host that has lost its disk, until it has been sent the whole state again.
func TestRebuildingAnAwaitedReplicaReportsItsProgress(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	s := newSite(t, 1, 2)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, severalChunks())
	s.awaitReplicated(b.def)
	s.machines["m1"].stop()
	b.must(os.RemoveAll(filepath.Join(s.machines["m1"].dir, "copies")))
	s.answerDelay = 200 * time.Millisecond
	s.start("m1")
	b.m.peers.Audit()
	s.awaitPhase(b.m, b.def, stateapi.PhaseSending)
	b.commit(2, values(2, 300))
}
