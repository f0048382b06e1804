// SPDX-License-Identifier: Apache-2.0

// This file tests what a store does without being asked: it forgets, takes snapshots, compresses.

package shard

import (
	"bytes"
	"context"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

func TestOnlyUnusedStatesExpire(t *testing.T) {
	t.Parallel()
	c, held := folders(t), map[uint64]struct{}{}
	c.Retain, c.Connected = 10*time.Hour, func() map[uint64]struct{} { return held }
	r := start(t, c)
	defer r.end(t)
	r.session(t, "closed")
	held[r.session(t, "only read").Session] = struct{}{}
	after := func(hours time.Duration, want ...string) {
		t.Helper()
		r.expire(t.Context(), time.Now().Add(hours*time.Hour))
		var got []string
		for _, i := range r.Namespaces() {
			got = append(got, i.Component)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("after %d hours there are %q, want %q", hours, got, want)
		}
	}
	after(9, "closed", "only read")
	after(11, "only read")
	clear(held)
	after(20, "only read")
	after(22)
}

// TestAStartReplaysLittle writes a hundred times SnapshotBytes; eight times that always call for a snapshot.
func TestAStartReplaysLittle(t *testing.T) {
	t.Parallel()
	c := folders(t)
	c.SnapshotBytes = 16 << 10
	r := start(t, c)
	defer r.end(t)
	session := r.session(t, "count").Session
	for n := range byte(100) {
		if _, err := r.Write(t.Context(), session, filling(1000, n)); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := testbed.Await(ctx, "a snapshot near the journal's end", 5*time.Millisecond, func() (bool, error) {
		m, _, err := r.readManifest(func(*saved) {})
		return r.journal.End()-m.Position <= 8*uint64(c.SnapshotBytes), err
	}); err != nil {
		t.Fatal(err)
	}
}

func TestLongValuesAreCompressed(t *testing.T) {
	t.Parallel()
	c, value := folders(t), bytes.Repeat([]byte("gust "), 1<<18)
	c.Table.Compress = 1000
	for key, again := range []bool{false, false, true} { // a new table, an adopted one, one from the disk
		c.NewArena = again
		r := start(t, c)
		session := r.session(t, "count").Session
		var b stateapi.Batch
		b.Put(fillingKey(key), value)
		if _, err := r.Write(t.Context(), session, b.Bytes()); err != nil {
			t.Fatal(err)
		}
		for k := range key + 1 {
			if got, _, err := r.Get(t.Context(), session, nil, fillingKey(k)); !bytes.Equal(got, value) {
				t.Errorf("key %d has %d other bytes: %v", k, len(got), err)
			}
		}
		if taken := r.Namespaces()[0].Bytes; taken > uint64(len(value))/4 {
			t.Errorf("%d values take %d bytes", key+1, taken)
		}
		if err := r.Snapshot(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.end(t)
	}
}
