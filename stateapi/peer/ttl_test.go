// SPDX-License-Identifier: Apache-2.0

// This file tests that expiry reaches the replicas.

package peer_test

import (
	"context"
	"testing"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/stateapi/shard"
)

func TestExpiredEntriesDoNotReturnAfterARecovery(t *testing.T) {
	s := newSite(t, 1, 3)
	b := &bolt{t: t, def: definition(), truth: map[string]string{}}
	b.open(s.machines["m0"])
	b.commit(1, map[string]string{"old": "1"})
	setTTL := func(wall int64) (p shard.TTLProgress) {
		for !p.Done {
			b.change(func(ctx context.Context) (err error) {
				p, err = b.m.store.SetTTL(ctx, b.session, shard.TTL{Seconds: 3600, Wall: wall})
				return err
			})
		}
		return p
	}
	setTTL(1e12)
	b.commit(2, map[string]string{"new": string(statettl.Append([]byte("2"), 9_000_000))})
	s.awaitReplicated(b.def)
	b.m.store.StartSweeping(t.Context(), b.session, shard.Reading{Time: 3_600_000, Wall: 1e12 + 3_600_000})
	s.until("the entry is deleted", func() bool { return b.m.store.Namespaces()[0].Expired == 1 })

	s.lose("m0")
	s.move(b.def, "m1")
	b.m = s.machines["m1"]
	b.change(func(ctx context.Context) error {
		o, err := b.m.store.OpenAs(ctx, b.def, 0, shard.WithDeadlines)
		b.session = o.Session
		return err
	})
	if p := setTTL(0); p.Time < 3_600_000 {
		t.Errorf("on a machine whose clock is behind, the state's time is %d", p.Time)
	}
	for key, want := range map[string]bool{"old": false, "new": true} {
		if _, found, err := b.m.store.Get(t.Context(), b.session, nil, []byte(key)); found != want || err != nil {
			t.Errorf("%s: found %t, %v", key, found, err)
		}
	}
}
