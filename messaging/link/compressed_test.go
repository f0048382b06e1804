// SPDX-License-Identifier: Apache-2.0

package link_test

// This file tests a server with a peer that compresses tuples, as Storm 3 can.

import (
	"encoding/binary"
	"testing"

	"github.com/gust-stream/gust/internal/format/zstdframe/zstdtest"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/link"
	"github.com/gust-stream/gust/tuple"
)

func TestServerExpandsTuplesWithinItsLimit(t *testing.T) {
	got := newSink()
	_, address, logs := observed(t, link.ServerConfig{Deliver: got.deliver, MaxExpanded: 1000})
	source, _ := sources().At(4, 1)
	plain, err := frame.AppendTuple(nil, 2, &tuple.Tuple{Source: source, Values: []any{"word"}})
	if err != nil {
		t.Fatal(err)
	}
	conn := raw(t, address)
	for _, zeros := range []int{0, 2 << 30} {
		packed := zstdtest.Frame(plain[6:], zeros)
		if _, err := conn.Write(append(binary.BigEndian.AppendUint32([]byte{0, 2}, uint32(len(packed))), packed...)); err != nil {
			t.Fatal(err)
		}
	}
	if m := got.wait(t, 1)[0]; m.Task != 2 || m.Tuple.Values[0] != "word" {
		t.Errorf("task %d got %v", m.Task, m.Tuple.Values)
	}
	cutOff(t, conn, logs, "expands to more than 1000 bytes")
}
