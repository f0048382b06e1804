// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file tests a primary or a replica host whose disk or memory has gone back in time, as after the restore of a snapshot.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// copyDisk copies the disk of the bolt's machine. The result replaces that machine by one with the copy.
func (s *site) copyDisk(b *bolt) (goBack func()) {
	s.t.Helper()
	goBack = s.copyDiskOf(b, b.m.id)
	b.open(s.machines[b.m.id])
	return goBack
}

func (s *site) copyDiskOf(b *bolt, id replica.Peer) (goBack func()) {
	s.t.Helper()
	s.machines[id].stop()
	image := s.t.TempDir()
	b.must(os.CopyFS(image, os.DirFS(s.machines[id].dir)))
	s.start(id)
	return func() {
		m := s.machines[id]
		m.stop()
		b.must(errors.Join(os.RemoveAll(m.memory), os.Mkdir(m.memory, 0o700)))
		s.startWithDisk(id, &machine{dir: image, memory: m.memory})
	}
}

func (b *bolt) write(batch map[string]string) {
	b.t.Helper()
	b.change(func(ctx context.Context) error {
		_, err := b.m.store.Write(ctx, b.session, batchOf(batch))
		return err
	})
	maps.Copy(b.truth, batch)
}

// checkWithReplicas checks the state on m0, and then what the replicas have.
func (s *site) checkWithReplicas(b *bolt) {
	s.t.Helper()
	b.open(s.machines["m0"])
	b.check()
	b.commit(9, values(9, 10))
	s.awaitReplicated(b.def)
	s.lose("m0")
	s.move(b.def, "m1")
	b.open(s.machines["m1"])
	b.check()
}

func TestAPrimaryWithAnOutdatedDiskRecoversFromItsReplicas(t *testing.T) {
	t.Parallel()
	for name, later := range map[string]func(b *bolt){
		"commits": func(b *bolt) {
			b.commit(3, values(3, 300))
			b.commit(4, values(4, 1))
		},
		"writes": func(b *bolt) {
			b.write(values(3, 300))
			b.write(values(4, 1))
		},
	} {
		for _, data := range []int{0, 2} {
			t.Run(fmt.Sprint(name, data), func(t *testing.T) {
				t.Parallel()
				s := newSite(t, 1+data, 3+data)
				s.data = data
				b := &bolt{t: t, def: definition(), truth: map[string]string{}}
				b.open(s.machines["m0"])
				b.commit(1, values(1, 500))
				s.awaitReplicated(b.def)
				goBack := s.copyDisk(b)
				later(b)
				goBack()
				s.checkWithReplicas(b)
			})
		}
	}
}

func TestAnOutdatedReplicaIsNoSourceOfARecovery(t *testing.T) {
	t.Parallel()
	s := newSite(t, 2, 3)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.write(values(1, 500))
	s.awaitReplicated(b.def)
	goBack := s.copyDiskOf(b, "m1")
	b.write(values(2, 300))
	b.write(values(3, 200))
	s.lose("m0")
	goBack()
	s.move(b.def, "m2")
	b.open(s.machines["m2"])
	b.check()
}

func TestAnOutdatedDiskFromBeforeTheFirstChange(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, 3)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	goBack := s.copyDisk(b)
	s.awaitReplicated(b.def)
	b.commit(1, values(1, 500))
	epoch := s.record().Config.Epoch
	s.decide(b.def.Name, replica.Report{Def: b.def, From: "m0", Epoch: epoch, Newer: epoch + 1})
	goBack()
	s.checkWithReplicas(b)
}

func TestAnOutdatedDiskLosesNoPreparedBatch(t *testing.T) {
	t.Parallel()
	s, b := written(t, 3)
	goBack := s.copyDisk(b)
	b.change(func(ctx context.Context) error { return b.m.store.Prepare(ctx, b.session, 3, batchOf(values(3, 300))) })
	goBack()
	if prepared, txid := b.open(s.machines["m0"]); !prepared || txid != 3 {
		t.Fatalf("prepared: %t, with the txid %d", prepared, txid)
	}
	b.commitPrepared(3)
	maps.Copy(b.truth, values(3, 300))
	b.check()
}

// TestAPrimaryWithAnOutdatedMemoryOverwritesNoReplica lets a primary stand still while a clone with its id and its disk goes on.
func TestAPrimaryWithAnOutdatedMemoryOverwritesNoReplica(t *testing.T) {
	t.Parallel()
	s, b := written(t, 3)
	paused := b.m
	clone := &machine{dir: t.TempDir(), memory: paused.memory + "-clone"}
	t.Cleanup(func() { _ = os.RemoveAll(clone.memory) })
	b.must(errors.Join(os.CopyFS(clone.dir, os.DirFS(paused.dir)), os.Mkdir(clone.memory, 0o700)))
	session := b.session
	s.startWithDisk("m0", clone)
	b.open(s.machines["m0"])
	b.commit(3, values(3, 300))
	b.commit(4, values(4, 300))
	b.m.stop()
	s.mu.Lock()
	s.machines["m0"] = paused
	s.mu.Unlock()

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := paused.store.Prepare(ctx, session, 3, batchOf(values(5, 1))); !errors.Is(err, stateapi.ErrFenced) {
		t.Errorf("a change on top of the older data ends with %v", err)
	}
	s.checkWithReplicas(b)
}
