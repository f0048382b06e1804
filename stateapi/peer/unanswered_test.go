// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file tests changes that fail or are never acknowledged. A new primary must find each either completely or not at all.

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// stall makes a write wait for exactly one machine.
func (b *bolt) stall(s *site, v map[string]string, machine string) {
	b.t.Helper()
	s.until("a write waits for "+machine, func() bool {
		ctx, cancel := context.WithTimeout(b.t.Context(), 50*time.Millisecond)
		defer cancel()
		o, err := b.m.store.Open(ctx, b.def, 0)
		if err == nil {
			_, err = b.m.store.Write(ctx, o.Session, batchOf(v))
		}
		return err != nil && strings.Contains(err.Error(), "["+machine+"]")
	})
}

// The first new primary finds the write in every shard, since it cannot read m2, which lacks it. The write counts once
// that primary has saved the state. Before that, the next recovery reads m2 and drops all of it.
func TestAnUnansweredWriteIsNotTorn(t *testing.T) {
	t.Parallel()
	for _, ending := range []string{"SuccessorIsLost", "SuccessorFinishesIt", "SuccessorRebootsUnsaved"} {
		t.Run(ending, func(t *testing.T) {
			t.Parallel()
			m := newMoving(t, 2, 5)
			b, v := m.bolt, values(2, 200)
			m.coded(b.def, 0, 2)
			m.machines["m2"].stop()
			b.stall(m.site, v, "m2")
			m.lose("m0")
			m.start("m5")
			unblock := blockSnapshots(t, m.machines["m5"])
			if ending != "SuccessorRebootsUnsaved" {
				unblock()
			}
			m.move(b.def, "m5")
			b.m = m.machines["m5"]
			b.stall(m.site, nil, "m2")
			if ending == "SuccessorFinishesIt" {
				m.until("the recovered state is on disk", func() bool { return m.config().Opened })
				maps.Copy(b.truth, v)
			}
			b.m.stop()
			unblock()
			m.start("m2")
			if ending != "SuccessorIsLost" {
				m.reboot("m5")
				b.open(m.machines["m5"])
				b.commit(3, values(300, 10))
			}
			b.succeed(m.site, "m2")
		})
	}
}

func TestAWriteWithoutRoomReachesNoReplica(t *testing.T) {
	t.Parallel()
	small := t.TempDir()
	testbed.SmallDisk(t, small, "8m")
	s := newSite(t, 1, 1)
	s.startOn("m1", small, t.TempDir())
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m1"])
	b.commit(1, values(1, 10))
	s.awaitReplicated(b.def)
	_, err := b.m.store.Write(t.Context(), b.session, batchOf(map[string]string{"refused": strings.Repeat("x", 8<<20)}))
	if !errors.Is(err, stateapi.ErrNoRoom) {
		t.Fatalf("write: %v", err)
	}
	b.must(b.m.store.Rollback(t.Context(), b.session))
	b.succeed(s, "m0")
}
