// SPDX-License-Identifier: Apache-2.0

package peer_test

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

// TestReplicasSurvivePowerLoss cuts the power of the only replica host and loses the primary for good. The replica consists of
// the images that the host was sent when it joined, with or without later commits.
func TestReplicasSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	for name, laterCommits := range map[string]int{"Images": 0, "Commits": 5} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := testbed.NewPowerDisk(t)
			s := newSite(disk.Tolerant(), 1, 1)
			b := &bolt{t: t, def: definition(), truth: map[string]string{}}
			b.open(s.machines["m0"])
			b.commit(1, values(1, 3000))
			s.start("m1")
			s.machines["m1"].stop()
			s.machines["m1"].dir = disk.Dir
			s.start("m1")
			s.awaitReplicated(b.def)
			for txid := 2; txid < 2+laterCommits; txid++ {
				b.commit(int64(txid), values(txid, 300))
			}
			disk.Cut()
			s.lose("m0")
			host := s.machines["m1"]
			host.stop()
			b.must(errors.Join(os.RemoveAll(host.memory), os.Mkdir(host.memory, 0o700)))
			disk.Reboot()

			s.start("m1")
			if laterCommits > 0 { // a commit is not acknowledged before the host has the record too
				s.replaceClusterState(replica.SetRecord{})
				s.survey()
			}
			s.move(b.def, "m1")
			b.open(s.machines["m1"])
			b.check()
		})
	}
}

// TestAPrimaryLosesPowerDuringOverlappingWrites mostly cuts the power while the replica has a Write that the primary has not synced.
func TestAPrimaryLosesPowerDuringOverlappingWrites(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	s := newSite(disk.Tolerant(), 1, 2)
	s.machines["m0"].stop()
	s.machines["m0"].dir = disk.Dir
	s.start("m0")
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, values(1, 100))
	s.awaitReplicated(b.def)
	for round := range 4 {
		unanswered := b.writeUntilFailure(1000*(round+1), disk.Cut)
		primary := s.machines["m0"]
		primary.stop()
		b.must(errors.Join(os.RemoveAll(primary.memory), os.Mkdir(primary.memory, 0o700)))
		disk.Reboot()
		s.start("m0")
		b.open(s.machines["m0"])
		last, _, err := b.m.store.Get(t.Context(), b.session, nil, []byte("last"))
		b.must(err)
		kept := slices.IndexFunc(unanswered, func(batch map[string]string) bool { return batch["last"] == string(last) })
		for _, batch := range unanswered[:kept+1] {
			maps.Copy(b.truth, batch)
		}
		b.check()
	}
	b.commit(2, values(2, 1))
	s.lose("m0")
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	b.check()
}

// writeUntilFailure makes numbered Writes, and starts a fault after some of them. It returns the Writes that were not answered before
// the fault began, because a sync that runs while ext4 shuts down may report success.
func (b *bolt) writeUntilFailure(first int, fault func()) (unanswered []map[string]string) {
	var begun atomic.Bool
	var faulting sync.WaitGroup
	defer faulting.Wait()
	for n := first; ; n++ {
		if n == first+10 {
			faulting.Go(func() {
				begun.Store(true)
				fault()
			})
		}
		batch := values(n, 300)
		batch["last"] = strconv.Itoa(n)
		_, err := b.m.store.Write(b.t.Context(), b.session, batchOf(batch))
		if !begun.Load() {
			b.must(err)
			maps.Copy(b.truth, batch)
			continue
		}
		unanswered = append(unanswered, batch)
		if err != nil {
			return unanswered
		}
	}
}
