// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/wire"
)

func manyKeys(session uint64, lengths, keys string) func(*wire.Builder) {
	return func(b *wire.Builder) {
		b.U64(session)
		b.String(lengths)
		b.String(keys)
	}
}

func TestGetManyStopsAtAFullPage(t *testing.T) {
	t.Parallel()
	k := connect(t, start(t, newFake(), nil)).hello()
	session := k.open(definition("ann", 1))
	var batch stateapi.Batch
	batch.Put([]byte("a"), []byte("one"))
	batch.Put([]byte("cc"), make([]byte, 4<<20))
	k.must(wire.Write, func(b *wire.Builder) {
		b.U64(session)
		b.Bytes(batch.Bytes())
	})
	f := k.must(wire.GetMany, manyKeys(session, "\x01\x00\x01\x00\x02\x00\x01\x00", "abcca"))
	found, ends, values := f.String(), f.Bytes(), f.String()
	if f.End() != nil || found != "\x01\x00\x01" || len(ends) != 12 || binary.LittleEndian.Uint32(ends[4:]) != 3 ||
		len(values) != 3+4<<20 || !strings.HasPrefix(values, "one") {
		t.Errorf("found %q, ends %v, %d bytes of values: %v", found, ends, len(values), f.Err())
	}
}

func TestGetManyRefusesBadLengths(t *testing.T) {
	t.Parallel()
	socket := start(t, newFake(), nil)
	for _, lengths := range []string{"\x01", "\xff\xff", strings.Repeat("\x00\x00", 4097)} {
		k := connect(t, socket).hello()
		if _, err := k.ask(wire.GetMany, manyKeys(k.open(definition("ann", 1)), lengths, "a")); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%d bytes of lengths: %v", len(lengths), err)
		}
	}
}

func FuzzGetMany(f *testing.F) {
	f.Add("\x01\x00\x02\x00", "abc")
	f.Fuzz(func(t *testing.T, lengths, keys string) {
		k := connect(t, start(t, newFake(), nil)).hello()
		answer, err := k.ask(wire.GetMany, manyKeys(k.open(definition("ann", 1)), lengths, keys))
		if err == nil && len(answer.Bytes()) != len(lengths)/2 || err != nil && !errors.Is(err, wire.ErrMalformed) {
			t.Fatalf("the answer does not fit the request: %v", err)
		}
	})
}
