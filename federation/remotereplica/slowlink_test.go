// SPDX-License-Identifier: Apache-2.0

// This file tests how states share a slow connection with tuples.

package remotereplica

import (
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/sites/mux"
	"github.com/gust-stream/gust/internal/testbed"
)

// hookedConn passes each write to a function.
type hookedConn struct {
	net.Conn
	write func(conn net.Conn, b []byte) (int, error)
}

func (w hookedConn) Write(b []byte) (int, error) { return w.write(w.Conn, b) }

// runUp is the number of bytes that pass a slowLink without delay. They earn a stream so much credit that the test does not
// depend on when its reader is scheduled.
const runUp = 8 << 20

// slowLink returns a function that opens streams on one connection of 10 Mbit/s. It counts the connection's traffic in bytes.
func slowLink(t *testing.T, parts *sync.WaitGroup, bytes *atomic.Int64) func() (near, far net.Conn) {
	t.Helper()
	a, b := net.Pipe()
	accepted := make(chan net.Conn, 1)
	caller := mux.New(hookedConn{a, func(conn net.Conn, b []byte) (int, error) {
		if bytes.Add(int64(len(b))) > runUp {
			<-time.After(time.Duration(len(b)) * 800)
		}
		return conn.Write(b)
	}}, mux.Config{Caller: true})
	parts.Go(func() { caller.Run(nil, func(error) {}) })
	parts.Go(func() {
		mux.New(b, mux.Config{}).Run(func(stream mux.Stream) {
			accepted <- stream
			<-t.Context().Done()
		}, func(error) {})
	})
	t.Cleanup(func() { caller.Close(io.EOF) })
	var opening sync.Mutex
	return func() (near, far net.Conn) {
		opening.Lock()
		defer opening.Unlock()
		if near, err := caller.Open(); err == nil {
			select {
			case far = <-accepted:
				return near, far
			case <-t.Context().Done():
			}
		}
		return net.Pipe() // the test is over
	}
}

// Bandwidth is compared in bytes, so the machine's speed does not matter. Heartbeats among busy streams are tested in package sites.
func TestStatesTakeTurnsWithTuplesOnASlowLine(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, countsTopology())
	const states, each = 6, 200 << 10
	for i := range states {
		value := make([]byte, each)
		_, _ = rand.Read(value)
		testbed.Must(t, eu.write(t.Context(), eu.open(t, fmt.Sprint("count/", i)), put("a", string(value))))
	}
	var linkBytes, first, last, sending atomic.Int64
	var crowded atomic.Bool
	ends := slowLink(t, eu.parts, &linkBytes)
	tuples, sink := ends()
	eu.parts.Go(func() { _, _ = io.Copy(io.Discard, sink) })
	eu.parts.Go(func() { _, _ = tuples.Write(make([]byte, 1<<26)) })
	often.Until(t, "tuples", func() bool { return linkBytes.Load() > runUp })
	eu.ends = func() (near, far net.Conn) {
		near, far = ends()
		return hookedConn{near, func(conn net.Conn, b []byte) (int, error) {
			if len(b) < 1<<10 { // too short to carry keys
				return conn.Write(b)
			}
			first.CompareAndSwap(0, linkBytes.Load())
			if sending.Add(1) > 1 {
				crowded.Store(true)
			}
			defer func() {
				sending.Add(-1)
				last.Store(linkBytes.Load())
			}()
			return conn.Write(b)
		}}, far
	}
	if next := announceSlide(t, eu, us); !next.InLastStep() {
		t.Fatalf("the states have not come through: %s", next.Why)
	}
	if all := last.Load() - first.Load(); all < states*each*3/2 || crowded.Load() {
		t.Errorf("the line carried %d bytes while %d of states were sent; several at once: %t", all, states*each, crowded.Load())
	}
}
