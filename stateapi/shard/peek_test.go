// SPDX-License-Identifier: Apache-2.0

// This file tests reading without a session.

package shard

import (
	"bytes"
	"crypto/rand"
	"errors"
	"testing"

	"github.com/gust-stream/gust/stateapi"
)

func TestBrowseYieldsEachKeyOnceWhileTheTableGrows(t *testing.T) {
	t.Parallel()
	r := start(t, folders(t))
	defer r.end(t)
	session, name := r.session(t, "count").Session, definition("count").Name
	write := func(batch []byte) {
		t.Helper()
		if _, err := r.Write(t.Context(), session, batch); err != nil {
			t.Fatal(err)
		}
	}
	const count, limit = 2000, 150
	write(filling(count, 1))
	seen := map[string]int{}
	for cursor, pages := uint64(0), 0; pages == 0 || cursor != 0; pages++ {
		page, next, err := r.Browse(t.Context(), name, cursor, PageLimits{Entries: limit, Bytes: 1 << 20, Value: 10})
		if err != nil || len(page) > limit || next != 0 && len(page) < limit {
			t.Fatalf("a page has %d entries: %v", len(page), err)
		}
		for _, sample := range page {
			seen[string(sample.Key)]++
		}
		if cursor = next; pages < 5 {
			write(filling(count*(pages+2), 2))
		}
	}
	for i := range count {
		if n := seen[string(fillingKey(i))]; n != 1 {
			t.Fatalf("key %d was seen %d times", i, n)
		}
	}
}

func TestPeekCutsLongValuesAndSeesOnlyCommits(t *testing.T) {
	t.Parallel()
	c := folders(t)
	c.Table.Compress = 1024
	r := start(t, c)
	defer r.end(t)
	session, name := r.session(t, "count").Session, definition("count").Name
	values := map[string][]byte{"empty": {}, "noise": make([]byte, 100_000), "text": bytes.Repeat([]byte("moon "), 20_000)}
	_, _ = rand.Read(values["noise"]) // never fails
	var batch, later stateapi.Batch
	for key, value := range values {
		batch.Put([]byte(key), value)
	}
	later.Put([]byte("prepared"), nil)
	_, err := r.Write(t.Context(), session, batch.Bytes())
	if err := errors.Join(err, r.Prepare(t.Context(), session, 1, later.Bytes())); err != nil {
		t.Fatal(err)
	}
	for key, value := range values {
		for _, limit := range []int{0, 100, 1 << 20} {
			got, found, err := r.Peek(t.Context(), name, []byte(key), limit)
			if err != nil || !found || got.Length != len(value) || !bytes.Equal(got.Value, value[:min(limit, len(value))]) {
				t.Errorf("%s up to %d: %d of %d bytes, %t, %v", key, limit, len(got.Value), got.Length, found, err)
			}
		}
	}
	if _, found, err := r.Peek(t.Context(), name, []byte("prepared"), 1); found || err != nil {
		t.Errorf("a prepared key is visible: %t, %v", found, err)
	}
	page, next, err := r.Browse(t.Context(), name, 0, PageLimits{Entries: 10, Bytes: 1, Value: 100})
	if len(page) != 1 || next == 0 || err != nil {
		t.Errorf("a page of one byte has %d entries and the cursor %x: %v", len(page), next, err)
	}
}
