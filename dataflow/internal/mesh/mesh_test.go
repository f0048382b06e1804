// SPDX-License-Identifier: Apache-2.0

package mesh

// This file tests meshes over loopback, against each other and against clients that misbehave.

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// node is a running mesh that records what it is told, and fails the test if that is out of turn.
type node struct {
	*Mesh

	t    *testing.T
	addr string
	stop func()

	mu          sync.Mutex
	up          map[engine.Worker]bool
	connections int
	frames      [][]byte
}

func start(t *testing.T, name engine.Worker, addr string, peers map[engine.Worker]string) *node {
	t.Helper()
	return startGuarded(t, name, addr, peers, workerauth.Guard{})
}

func startGuarded(t *testing.T, name engine.Worker, addr string, peers map[engine.Worker]string, guard workerauth.Guard) *node {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{Job: "job", Self: name, Timeout: time.Hour, Guard: guard, Log: zap.NewNop()}
	n := &node{Mesh: New(cfg), t: t, addr: addr, up: map[engine.Worker]bool{}}
	n.SetPeers(peers)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { n.Run(ctx, listener, n) })
	n.stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(n.stop)
	return n
}

func (n *node) turn(peer engine.Worker, before, after bool, do func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.up[peer] != before {
		n.t.Errorf("a call for %s is out of turn", peer)
	}
	n.up[peer] = after
	do()
}

func (n *node) Connected(peer engine.Worker)    { n.turn(peer, false, true, func() { n.connections++ }) }
func (n *node) Disconnected(peer engine.Worker) { n.turn(peer, true, false, func() {}) }

func (n *node) Receive(from engine.Worker, frame []byte) error {
	if string(frame) == "bad" {
		return errors.New("a bad frame")
	}
	n.turn(from, true, true, func() { n.frames = append(n.frames, frame) })
	return nil
}

func (n *node) await(what string, holds func() bool) {
	n.t.Helper()
	testbed.Until(n.t, what, func() bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		return holds()
	})
}

func (n *node) awaitPeer(peer engine.Worker, up bool) {
	n.t.Helper()
	n.await(fmt.Sprintf("the connection to %s to be %t", peer, up), func() bool { return n.up[peer] == up })
}

// call connects to the node and writes bytes.
func (n *node) call(data []byte) net.Conn {
	n.t.Helper()
	conn, err := new(net.Dialer).DialContext(n.t.Context(), "tcp", n.addr)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = conn.Close() })
	_, _ = conn.Write(data) // the node may have closed the connection
	return conn
}

// awaitClosed reads until the other end has closed the connection.
func awaitClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := io.Copy(io.Discard, conn); err != nil && strings.Contains(err.Error(), "timeout") {
		t.Fatal("the connection stays open")
	}
}

func pair(t *testing.T) (a, b *node) {
	t.Helper()
	addrA, addrB := testbed.Addr(t), testbed.Addr(t)
	a = start(t, "a", addrA, map[engine.Worker]string{"b": addrB})
	b = start(t, "b", addrB, map[engine.Worker]string{"a": addrA})
	a.awaitPeer("b", true)
	b.awaitPeer("a", true)
	return a, b
}

func TestFramesArriveInOrder(t *testing.T) {
	t.Parallel()
	a, b := pair(t)
	var want [][]byte
	for i, length := range slices.Repeat([]int{1, smallFrame, smallFrame + 1, 40, readBuffer * 2, 7}, 30) {
		want = append(want, bytes.Repeat([]byte{byte(i)}, length))
	}
	want = append(want, bytes.Repeat([]byte("long"), firstAllocation))
	for _, frame := range want {
		a.Send("b", frame)
		b.Send("a", frame)
	}
	for _, n := range []*node{a, b} {
		n.await("all frames", func() bool { return len(n.frames) >= len(want) })
		if !slices.EqualFunc(n.frames, want, bytes.Equal) || n.connections != 1 {
			t.Errorf("other frames have arrived, over %d connections", n.connections)
		}
	}
}

func TestReconnectsToARestartedWorker(t *testing.T) {
	t.Parallel()
	a, b := pair(t)
	b.stop()
	a.awaitPeer("b", false)
	a.Send("b", []byte("dropped"))
	b = start(t, "b", b.addr, map[engine.Worker]string{"a": a.addr})
	a.awaitPeer("b", true)
	a.Send("b", []byte("kept"))
	b.await("a frame", func() bool { return len(b.frames) > 0 })
	if string(b.frames[0]) != "kept" {
		t.Errorf("the first frame is %q", b.frames[0])
	}
	a.Send("b", []byte("bad"))
	a.await("a new connection after the receiver's error", func() bool { return a.connections == 3 })
}

func TestLeavingWorkersReachTheirSuccessor(t *testing.T) {
	t.Parallel()
	successor := start(t, "m", testbed.Addr(t), nil)
	for i, name := range []engine.Worker{"a", "z"} {
		n := start(t, name, testbed.Addr(t), map[engine.Worker]string{"m": successor.addr})
		n.awaitPeer("m", true)
		n.SetPeers(nil)
		n.await("the dialer's end", func() bool {
			n.Mesh.mu.RLock()
			defer n.Mesh.mu.RUnlock()
			return len(n.dialers) == 0
		})
		n.Send("m", []byte(name))
		successor.await("the frame", func() bool { return len(successor.frames) > i })
	}
}

func TestNewConnectionReplacesTheOld(t *testing.T) {
	t.Parallel()
	b := start(t, "b", testbed.Addr(t), nil)
	old := b.call(encodeTexts("job", "a", "b"))
	b.awaitPeer("a", true)
	b.call(encodeTexts("job", "a", "b"))
	awaitClosed(t, old)
	b.await("the second connection", func() bool { return b.connections == 2 })
}

func TestBadCallersAreClosed(t *testing.T) {
	t.Parallel()
	b := start(t, "b", testbed.Addr(t), nil)
	random := make([]byte, 4096)
	_, _ = rand.NewChaCha8([32]byte{}).Read(random)
	for data, want := range map[string]string{
		string(encodeTexts("other", "a", "b")): "another topology",
		string(encodeTexts("job", "a", "c")):   "another slot",
		magic + "\x02":                         "version 2",
		magic + "\x01\xff\xff":                 "65535 bytes",
	} {
		if answer, err := readTexts(b.call([]byte(data)), 1); err != nil || !strings.Contains(answer[0], want) {
			t.Errorf("the answer to %q is %q, %v", data, answer, err)
		}
	}
	awaitClosed(t, b.call(random))
	awaitClosed(t, b.call(binary.LittleEndian.AppendUint32(encodeTexts("job", "a", "b"), 2<<30)))
	half := b.call(append(binary.LittleEndian.AppendUint32(encodeTexts("job", "c", "b"), engine.MaxFrame), "half"...))
	b.awaitPeer("c", true)
	_ = half.Close()
	b.awaitPeer("c", false)
	b.await("no frame", func() bool { return len(b.frames) == 0 })
}

func TestIdleConnectionsLockNobodyOut(t *testing.T) {
	t.Parallel()
	floodWithIdleConnections(t, 2*maxUnknown)
}

func floodWithIdleConnections(t *testing.T, count int) {
	t.Helper()
	a, b := pair(t)
	var idle []net.Conn
	for range count {
		if idle = append(idle, b.call(nil)); len(idle) > maxUnknown+1 {
			awaitClosed(t, idle[0])
			_ = idle[0].Close()
			idle = idle[1:]
		}
	}
	start(t, "c", testbed.Addr(t), map[engine.Worker]string{"b": b.addr}).awaitPeer("b", true)
	a.Send("b", []byte("still there"))
	b.await("the frame, on the first connection", func() bool { return len(b.frames) == 1 && b.connections == 2 })
}

// pipe returns a link with a short timeout, its other end, and the result of its run.
func pipe(t *testing.T) (*link, net.Conn, <-chan error) {
	t.Helper()
	near, far := net.Pipe()
	t.Cleanup(func() { _ = far.Close() })
	l, ended := newLink(near, 30*time.Millisecond), make(chan error, 1)
	go func() { ended <- l.run(nil, func([]byte) error { return nil }) }()
	return l, far, ended
}

func TestDeadPeersAreDetected(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, silent, ended := pipe(t)
		read := make(chan []byte)
		go func() {
			all, _ := io.ReadAll(silent)
			read <- all
		}()
		if err, pings := <-ended, <-read; !strings.Contains(err.Error(), "sent nothing") || !bytes.HasPrefix(pings, []byte("\xff\xff\xff\xff")) {
			t.Errorf("the link to a silent peer sent %q and ended with: %v", pings, err)
		}

		l, slow, ended := pipe(t)
		l.send(make([]byte, 1<<20))
		var err error
		for reads := 0; err == nil; reads++ { // a slow reader is kept, until it stops reading
			if _, err = slow.Write([]byte("\xff\xff\xff\xff")); reads < 20 {
				if _, err := slow.Read(make([]byte, 1)); err != nil {
					t.Fatalf("read %d: %v", reads, err)
				}
			}
			<-time.After(10 * time.Millisecond)
		}
		if err := <-ended; !strings.Contains(err.Error(), "read nothing") {
			t.Errorf("the link to a peer that does not read ended with: %v", err)
		}
	})
}

// FuzzConnection checks that whatever is read from a connection is encoded to the same bytes again.
func FuzzConnection(f *testing.F) {
	f.Add(append(encodeTexts("job", "a", "b"), "\x02\x00\x00\x00hi\xff\xff\xff\xff\x00\x00\x00\x04x"...))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := bytes.NewReader(data)
		texts, err := readTexts(r, 3)
		if err != nil {
			return
		}
		if !bytes.HasPrefix(data, encodeTexts(texts...)) {
			t.Errorf("the greeting was read as %q", texts)
		}
		_ = readFrames(r, func(frame []byte) error {
			if again := slices.Concat(new(frameWriter).encode([][]byte{frame}, true)...); !bytes.HasSuffix(data[:len(data)-r.Len()], again) {
				t.Errorf("a frame was read as %q", frame)
			}
			return nil
		})
	})
}
