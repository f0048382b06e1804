// SPDX-License-Identifier: Apache-2.0

package peer

// This file tests a replica host's listener against invalid and unauthenticated input.

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/netio/framing"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

var siteKey = []byte("the key of this site")

// listening starts a replica host, and returns it with its address.
func listening(t *testing.T) (*ReplicaHost, string) {
	t.Helper()
	k := NewReplicaHost(t.TempDir(), zap.NewNop())
	if err := k.Open(); err != nil {
		t.Fatal(err)
	}
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	done := make(chan error, 1)
	go func() { done <- k.Serve(ctx, l, siteKey) }()
	t.Cleanup(func() {
		cancel()
		if err := errors.Join(<-done, k.Close(context.WithoutCancel(t.Context()))); err != nil {
			t.Error(err)
		}
	})
	return k, l.Addr().String()
}

func dialed(t *testing.T, addr string) net.Conn {
	t.Helper()
	c, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	return c
}

// greeted returns an authenticated connection.
func greeted(t *testing.T, addr string, from replica.Peer) net.Conn {
	t.Helper()
	c := dialed(t, addr)
	if err := errors.Join(Greet(c, siteKey, true), WriteFrame(c, head{Kind: kindHello, From: from, Generation: time.Now().UnixNano()})); err != nil {
		t.Fatal(err)
	}
	return c
}

// ended waits until the other side has closed the connection, and returns what it had sent.
func ended(t *testing.T, c net.Conn) []byte {
	t.Helper()
	got, err := io.ReadAll(c)
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		t.Fatal("the connection is still open")
	}
	return got
}

// works checks that a well-behaved peer is served.
func works(t *testing.T, addr string) {
	t.Helper()
	l := &link{key: siteKey, addr: func(context.Context) (string, error) { return addr, nil }, hello: head{Kind: kindHello, From: "good", Generation: time.Now().UnixNano()}}
	defer l.close()
	answer, err := l.call(t.Context(), head{Kind: kindSync, Task: task1(), Items: []item{{Shard: 1, Epoch: 1}}})
	if err != nil || verdictOf(answer, 0, 1) != replica.Gap {
		t.Fatalf("a good peer is answered %+v, %v", answer, err)
	}
}

func task1() stateapi.Definition {
	return stateapi.Definition{Topology: "words", Component: "count", Task: 1, Tasks: 1, Shards: 8, Encoder: "bytes"}
}

func TestUnauthenticatedConnectionsLearnNothing(t *testing.T) {
	t.Parallel()
	_, addr := listening(t)
	c := dialed(t, addr)
	if err := Greet(c, []byte("another key"), true); err == nil {
		t.Error("one who does not know the key is greeted")
	}
	if got := ended(t, c); len(got) > 0 {
		t.Errorf("one who does not know the key is sent %q", got)
	}
	// This client reflects what it receives, which is the best that it can do without the key.
	c = dialed(t, addr)
	theirs := make([]byte, helloSize+32)
	if _, err := io.ReadFull(c, theirs[:helloSize]); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Write(theirs[:helloSize]); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(c, theirs[helloSize:]); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Write(theirs[helloSize:]); err != nil {
		t.Fatal(err)
	}
	if got := ended(t, c); len(got) > 0 {
		t.Errorf("an echo is sent %q", got)
	}
	for range 50 {
		c := dialed(t, addr)
		noise := make([]byte, 1+rand.IntN(4096))
		for i := range noise {
			noise[i] = byte(rand.Uint32())
		}
		_, _ = c.Write(noise) // it may be closed already
		if half, ok := c.(*net.TCPConn); ok {
			_ = half.CloseWrite()
		}
		ended(t, c)
	}
	works(t, addr)
}

func TestIdleUnauthenticatedClientsKeepNoPeerOut(t *testing.T) {
	t.Parallel()
	_, addr := listening(t)
	for range maxConns + 10 {
		dialed(t, addr)
	}
	works(t, addr)
}

// This test does not run in parallel, because it measures the heap.
func TestAHostSurvivesMalformedRequests(t *testing.T) {
	k, addr := listening(t)
	announce := func(headSize, size uint32) []byte {
		return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, headSize), size)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for name, currentRecord := range map[string][]byte{
		"LongHead": announce(math.MaxUint32, 0),
		"LongBody": append(append(announce(2, math.MaxUint32), "{}"...), make([]byte, 100)...),
		"NoJSON":   append(announce(5, 0), "hello"...),
	} {
		c := greeted(t, addr, replica.Peer(name))
		if _, err := c.Write(currentRecord); err != nil {
			t.Fatal(err)
		}
		ended(t, c)
	}
	for i := range 20 { // half a frame must cost only the memory of the bytes that have arrived
		c := greeted(t, addr, replica.Peer("half"+string(rune('a'+i))))
		if _, err := c.Write(append(append(announce(2, framing.MaxBody), "{}"...), make([]byte, 1000)...)); err != nil {
			t.Fatal(err)
		}
	}
	works(t, addr)
	runtime.ReadMemStats(&after)
	if taken := int64(after.HeapAlloc) - int64(before.HeapAlloc); taken > 100<<20 {
		t.Errorf("announced frames took %d bytes", taken)
	}
	huge, odd, outside := task1(), task1(), task1()
	huge.Shards, odd.Shards, outside.Shards = 1<<30, 7, 8
	l := &link{key: siteKey, addr: func(context.Context) (string, error) { return addr, nil }, hello: head{Kind: kindHello, From: "bad", Generation: 1}}
	defer l.close()
	for name, h := range map[string]head{
		"Unknown":          {Kind: "format", Task: task1()},
		"OfTheHost":        {Kind: kindForget, Task: task1(), Items: []item{{Shard: 1}}},
		"File":             {Kind: kindCompact, Task: task1(), Base: "../../etc/passwd", Items: []item{{Shard: 1}}},
		"ManyShards":       {Kind: kindSync, Task: huge, Items: []item{{Shard: 1}}},
		"OddShards":        {Kind: kindSync, Task: odd, Items: []item{{Shard: 1}}},
		"Outside":          {Kind: kindFetch, Task: outside, Items: []item{{Shard: -1}}},
		"Twice":            {Kind: kindFetch, Task: outside, Items: []item{{Shard: 1}, {Shard: 1}}},
		"StoredRecord":     {Kind: kindRecord, Task: task1(), SetRecord: &replica.SetRecord{Def: task1()}},
		"OthersRecord":     {Kind: kindSync, Task: task1(), SetRecord: &replica.SetRecord{Def: odd, Config: replica.Config{Epoch: 1, Owner: "bad"}}},
		"Removal":          {Kind: kindSync, Task: task1(), SetRecord: &replica.SetRecord{Def: task1(), Discarded: []replica.History{{Unlabelled: 1000}}}},
		"LookUpOutside":    {Kind: kindLookUp, Task: outside, Items: []item{{Shard: 8}}},
		"LookUpOfNothing":  {Kind: kindLookUp, Task: task1()},
		"LoadOfTwo":        {Kind: kindLoad, Task: task1(), Items: []item{{Shard: 1}, {Shard: 2}}},
		"UndecidedOutside": {Kind: kindUndecided, Task: outside, Items: []item{{Shard: -1}}},
		"Sizes":            {Kind: kindAppend, Task: task1(), Items: []item{{Shard: 1, Size: 1 << 30}}},
	} {
		if answer, err := l.call(t.Context(), h); !errors.Is(err, errRefused) {
			t.Errorf("%s is answered %+v, %v", name, answer, err)
		}
	}
	hasRecord := head{Kind: kindInstall, Last: true, Task: task1(), Base: "../checkpoint.json", Items: []item{{Shard: 2, Epoch: 9, Bytes: 100}}}
	if answer, err := l.call(t.Context(), hasRecord); err != nil || verdictOf(answer, 0, 2) != replica.Taken {
		t.Errorf("a shard without keys: %+v, %v", answer, err)
	}
	works(t, addr)
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, s := range k.tasks[task1().Name].shards {
		if s.Base != "" {
			t.Errorf("a peer has named the file %q", s.Base)
		}
	}
}

func TestAPeerThatDoesNotRead(t *testing.T) {
	t.Parallel()
	_, addr := listening(t)
	slow := greeted(t, addr, "slow")
	var request bytes.Buffer
	for i := range 2000 {
		if err := WriteFrame(&request, head{ID: uint64(i + 1), Kind: kindFetch, Task: task1(), Items: []item{{Shard: 1, Epoch: 1}}}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := slow.Write(request.Bytes()); err != nil {
		t.Fatal(err)
	}
	works(t, addr)
}

func FuzzReadFrame(f *testing.F) {
	var good bytes.Buffer
	if err := WriteFrame(&good, head{Kind: kindAppend, Task: task1(), Items: []item{{Shard: 1, Size: 3}}}, []byte("abc")); err != nil {
		f.Fatal(err)
	}
	f.Add(good.Bytes())
	f.Fuzz(func(t *testing.T, data []byte) {
		h, body, err := ReadFrame[head](bytes.NewReader(data), nil)
		if err != nil || h.check() != nil {
			return
		}
		parts, err := split(h.Items, body)
		if err == nil && !bytes.Equal(bytes.Join(parts, nil), body) {
			t.Errorf("parts of %d bytes are not the body", len(body))
		}
	})
}

func TestAPeerOfAnotherVersion(t *testing.T) {
	t.Parallel()
	_, addr := listening(t)
	for _, other := range []uint32{Version - 1, Version + 1} {
		hello := append(binary.LittleEndian.AppendUint32([]byte(magic), other), make([]byte, nonceSize)...)
		c := dialed(t, addr)
		if _, err := c.Write(hello); err != nil {
			t.Fatal(err)
		}
		if got := ended(t, c); len(got) != helloSize {
			t.Errorf("version %d is sent %q, more than which one this is", other, got)
		}
		err := Greet(bytes.NewBuffer(hello), siteKey, true)
		if want := fmt.Sprintf("speaks version %d, this is %d", other, Version); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("who dials version %d is told: %v", other, err)
		}
	}
	works(t, addr)
}
