// SPDX-License-Identifier: Apache-2.0

// This file tests that clients that stall hold nothing that others need.

package server

import (
	"encoding/binary"
	"testing"

	"github.com/gust-stream/gust/internal/netio/intake"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/zookeeper/jute"
)

func TestHalfSentRequestsYieldTheirMemory(t *testing.T) {
	t.Parallel()
	const budget = 4 * smallFrame
	large := intake.New(budget)
	s := start(t, t.TempDir(), nil, func(s *Server) { s.large = large })
	for range 40 { // If each had to time out in turn, the request below would time out first.
		stalled := dialRaw(t, s.addr)
		stalled.hello(40_000)
		_, err := stalled.nc.Write(append(binary.BigEndian.AppendUint32(nil, 1_000_000), make([]byte, smallFrame)...))
		testbed.Must(t, err)
	}
	testbed.Until(t, "the budget is full", func() bool { return large.Used() > budget })
	c := dialRaw(t, s.addr)
	c.hello(40_000)
	if code := c.ask(jute.OpCreate, createBody("/large", make([]byte, 300_000), 0)); code != jute.OK {
		t.Errorf("a large request gives %v", code)
	}
}

func TestUnreadAnswersOfOthersCloseNoPromptClient(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), nil, func(s *Server) { s.outBytes.Add(maxPendingAll) })
	c := dialRaw(t, s.addr)
	c.hello(40_000)
	const pings = 2000
	var burst []byte
	for range pings {
		burst = jute.AppendBuffer(burst, requestFrame(-2, jute.OpPing, nil))
	}
	_, err := c.nc.Write(burst)
	testbed.Must(t, err)
	for i := range pings {
		if c.receive() == nil {
			t.Fatalf("the connection was closed after %d answers", i)
		}
	}
}
