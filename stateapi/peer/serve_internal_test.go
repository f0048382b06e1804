// SPDX-License-Identifier: Apache-2.0

package peer

// This file tests which connections a replica host serves.

import (
	"context"
	"errors"
	"net"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestAWipedMachineDoesNotAnswerForItsFormerID(t *testing.T) {
	t.Parallel()
	key := []byte("the key of this site")
	k := NewReplicaHost(t.TempDir(), zap.NewNop())
	k.FeedFrom(&Peers{Self: "present"})
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", testbed.Addr(t))
	testbed.Must(t, err, k.Open())
	served := make(chan error)
	go func() { served <- k.Serve(t.Context(), l, key) }()
	t.Cleanup(func() { testbed.Must(t, <-served, k.Close(context.WithoutCancel(t.Context()))) })

	addr := func(context.Context, replica.Peer) (string, error) { return l.Addr().String(), nil }
	// Releases up to 0.6.0 name no supervisor.
	for expected, want := range map[replica.Peer]error{"present": nil, "": nil, "former": errUnreachable} {
		r := &remote{peer: expected, self: "primary", key: key, addr: addr}
		_, err := r.call(t.Context(), head{Kind: kindSurvey, Task: stateapi.Definition{Tasks: 1, Shards: 1}})
		if !errors.Is(err, want) {
			t.Errorf("a request for the supervisor %q ends with %v, want %v", expected, err, want)
		}
		control, _ := r.links()
		r.reset(control)
	}
}
