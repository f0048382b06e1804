// SPDX-License-Identifier: Apache-2.0

package mesh

// This file connects an inbox straight to the port of a worker with an outbox, as the gateways would.

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/crossing"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/testbed"
)

// talker sends its name on each connection, and notes what it hears.
type talker struct {
	name  string
	mu    sync.Mutex
	heard []string
}

func (e *talker) Connected(c crossing.Conn) { c.Send([]byte(e.name)) }

func (e *talker) Disconnected(c crossing.Conn, cause error) { _ = e.Receive(c, []byte(cause.Error())) }

func (e *talker) Receive(_ crossing.Conn, frame []byte) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.heard = append(e.heard, string(frame))
	return nil
}

func (e *talker) await(t *testing.T, text string) {
	t.Helper()
	testbed.Until(t, e.name+" to hear "+text, func() bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		return slices.ContainsFunc(e.heard, func(heard string) bool { return strings.Contains(heard, text) })
	})
}

func listenForEdges(t *testing.T, topology string) (*Edges, map[string]string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	edges := NewEdges(topology, workerauth.Guard{})
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { New(Config{Job: topology, Self: "a", Edges: edges, Log: zap.NewNop()}).Run(ctx, listener, nil) })
	t.Cleanup(func() { cancel(); running.Wait() })
	return edges, map[string]string{"out": listener.Addr().String()}
}

func TestAnInboxCallsUntilItReachesItsOutbox(t *testing.T) {
	lane, inbox, reader := crossing.Lane{Outbox: "out", Task: 1}, &talker{name: "inbox"}, NewEdges("job", workerauth.Guard{})
	defer reader.Wait()
	defer reader.Fetch(lane, inbox)()
	inbox.await(t, "names no gateway")

	foreign, address := listenForEdges(t, "other")
	defer foreign.Serve(lane, &talker{name: "foreign"})()
	reader.SetGateways(address)
	inbox.await(t, "another topology")

	first, address := listenForEdges(t, "job")
	reader.SetGateways(address)
	inbox.await(t, "starting or recovering")
	outbox := &talker{name: "first outbox"}
	detach := first.Serve(lane, outbox)
	inbox.await(t, outbox.name)
	outbox.await(t, inbox.name)

	// A connection ends with its outbox, and with its gateway's address.
	detach()
	defer first.Serve(lane, &talker{name: "second outbox"})()
	inbox.await(t, "second outbox")
	moved, address := listenForEdges(t, "job")
	defer moved.Serve(lane, &talker{name: "third outbox"})()
	reader.SetGateways(address)
	inbox.await(t, "third outbox")
}
