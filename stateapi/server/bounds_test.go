// SPDX-License-Identifier: Apache-2.0

// This file tests the bound on the sessions of one connection.

package server

import (
	"errors"
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/wire"
)

func TestTheSessionsOfAConnectionAreBounded(t *testing.T) {
	t.Parallel()
	c := &client{server: &Server{}, sessions: map[uint64]struct{}{}}
	for session := range uint64(maxSessions) {
		c.sessions[session] = struct{}{}
	}
	request := wire.OpenRequest{Topology: "words", Component: "count", Tasks: 1, Shards: 1}
	var b wire.Builder
	b.Begin(wire.Open, 1)
	head := b.Len()
	request.Append(&b)
	frame, err := b.Frame()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.open(wire.NewFields(frame[head:])); !errors.Is(err, stateapi.ErrTooLarge) {
		t.Errorf("session %d gets %v, want a refusal", maxSessions+1, err)
	}
}
