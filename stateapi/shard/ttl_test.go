// SPDX-License-Identifier: Apache-2.0

// This file tests the deletion of expired entries, and conversions that are interrupted.

package shard

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/stateapi"
)

func (r *running) setTTL(t *testing.T, session uint64, seconds uint32) {
	t.Helper()
	for done := false; !done; {
		p, err := r.SetTTL(t.Context(), session, TTL{Seconds: seconds})
		if err != nil {
			t.Fatal(err)
		}
		done = p.Done
	}
}

// settled describes the only namespace, once its table has all commits.
func (r *running) settled(t *testing.T, session uint64) Info {
	t.Helper()
	if _, _, err := r.Get(t.Context(), session, nil, nil); err != nil {
		t.Fatal(err)
	}
	return r.Namespaces()[0]
}

func TestSweepFreesMemoryInSmallCommits(t *testing.T) {
	const count = 50_000
	c := folders(t)
	r := start(t, c)
	session := r.session(t, "count").Session
	r.setTTL(t, session, 100)
	var b stateapi.Batch
	for i := range count {
		deadline := int64(100_000)
		if i%10 == 0 {
			deadline += 1000
		}
		b.Put(fmt.Appendf(nil, "%08d", i), statettl.Append([]byte("12345678"), deadline))
	}
	if _, err := r.Write(t.Context(), session, b.Bytes()); err != nil {
		t.Fatal(err)
	}
	before, w := r.settled(t, session), &sweeper{store: r.Store, session: session}
	if before.Bytes > 28*count { // The segment with the record is less compact, which shows in so small a table.
		t.Errorf("%d entries take %d bytes", count, before.Bytes)
	}
	// A key that was put again after the scan had found it is kept, and nothing expires early.
	if err := errors.Join(w.sweep(t.Context(), Reading{Time: 99_999}), w.delete(t.Context(), Reading{Time: 99_999}, [][]byte{[]byte("00000001")})); err != nil {
		t.Fatal(err)
	}
	if got := r.settled(t, session); got.Entries != count+1 || got.Expired != 0 {
		t.Errorf("before the deadline: %+v", got)
	}
	if err := w.sweep(t.Context(), Reading{Time: 100_000}); err != nil {
		t.Fatal(err)
	}
	got := r.settled(t, session)
	if got.Entries != count/10+1 || got.Expired != count-count/10 || got.Bytes > before.Bytes/4 || got.Commit < before.Commit+5 {
		t.Errorf("at the deadline: %+v, after %+v", got, before)
	}
	if err := r.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.end(t)
	c.NewArena = true
	r = start(t, c)
	defer r.end(t)
	if durable, err := r.Advance(t.Context(), session, Reading{}); durable != 100_000 || err != nil || r.settled(t, session).Entries != got.Entries {
		t.Errorf("from the disk: the time %d, %v, %+v", durable, err, r.Namespaces())
	}
}

// TestInterruptedConversion restarts the store after each step, and changes its mind at each step.
func TestInterruptedConversion(t *testing.T) {
	c := folders(t)
	r := start(t, c)
	defer func() { r.end(t) }()
	session, value := r.session(t, "count").Session, bytes.Repeat([]byte("v"), 1000)
	var committed, prepared stateapi.Batch
	for i := range 2000 {
		committed.Put(fillingKey(i), value)
	}
	prepared.Put(fillingKey(2000), value)
	if _, err := r.Write(t.Context(), session, committed.Bytes()); errors.Join(err, r.Prepare(t.Context(), session, 7, prepared.Bytes())) != nil {
		t.Fatal("cannot fill the state: ", err)
	}
	for steps, done := 1, false; !done; steps++ {
		for range steps {
			p, err := r.SetTTL(t.Context(), session, TTL{Seconds: 60})
			if done = p.Done; err != nil {
				t.Fatal(err)
			}
		}
		r.end(t)
		r = start(t, c)
		if _, err := r.Open(t.Context(), definition("count"), 0); !errors.Is(err, stateapi.ErrEncoder) {
			t.Fatalf("open after %d steps: %v", steps, err)
		}
		r.setTTL(t, session, 0)
	}
	if _, err := r.Commit(t.Context(), session, 7); err != nil {
		t.Fatal(err)
	}
	for i := range 2001 {
		if got, _, err := r.Get(t.Context(), session, nil, fillingKey(i)); !bytes.Equal(got, value) || err != nil {
			t.Fatalf("entry %d has %d bytes, %v", i, len(got), err)
		}
	}
	if got := r.settled(t, session); got.Entries != 2001 {
		t.Errorf("%d entries", got.Entries)
	}
}

func TestBrowsingShowsWhatABoltSees(t *testing.T) {
	r := start(t, folders(t))
	defer r.end(t)
	session := r.session(t, "count").Session
	r.setTTL(t, session, 100)
	var b stateapi.Batch
	b.Put([]byte("expired"), statettl.Append([]byte("value"), 1000))
	b.Put([]byte("kept"), statettl.Append([]byte("value"), 1e9))
	_, err := r.Write(t.Context(), session, b.Bytes())
	if _, late := r.Advance(t.Context(), session, Reading{Time: 1000, Wall: time.Now().UnixMilli()}); err != nil || late != nil {
		t.Fatal(err, late)
	}
	page, _, err := r.Browse(t.Context(), definition("count").Name, 0, PageLimits{Entries: 10, Bytes: 1000, Value: 100})
	if len(page) != 1 || string(page[0].Value) != "value" || page[0].Length != 5 || err != nil {
		t.Errorf("got %+v, %v", page, err)
	}
}
