// SPDX-License-Identifier: Apache-2.0

// This file tests sessions against each other, and against malformed input.

package mux

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/klauspost/compress/zstd"
)

// pair connects two sessions, and returns a function that opens a stream to serve.
func pair(t *testing.T, serve func(Stream)) (open func() Stream) {
	t.Helper()
	a, b := net.Pipe()
	near, far := New(a, Config{Caller: true, Compress: true}), New(b, Config{})
	var running sync.WaitGroup
	running.Go(func() { near.Run(nil, func(error) {}) })
	running.Go(func() { far.Run(serve, func(error) {}) })
	t.Cleanup(func() {
		near.Close(io.EOF)
		running.Wait()
		if far.held != 0 || len(far.streams) != 0 {
			t.Errorf("%d bytes and %d streams are left", far.held, len(far.streams))
		}
	})
	return func() Stream {
		conn, err := near.Open()
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
}

func TestStreamsArriveWholeBesideBlockedOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 1 << 20
		open := pair(t, func(c Stream) { _, _ = io.CopyN(c, c, size) })
		for range 20 {
			blocked := open()
			_ = blocked.SetDeadline(time.Now().Add(time.Second))
			if n, err := blocked.Write(make([]byte, size)); n < minWindow || !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatalf("wrote %d bytes whose echo nobody reads: %v", n, err)
			}
		}
		var all sync.WaitGroup
		for i := range 8 {
			conn, sent := open(), bytes.Repeat([]byte{byte(i)}, size)
			_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(sent[size/2:])
			all.Go(func() {
				for part := range slices.Chunk(sent, 61<<(2*i)) {
					_, _ = conn.Write(part)
				}
			})
			all.Go(func() {
				if got, err := io.ReadAll(conn); err != nil || !bytes.Equal(got, sent) {
					t.Errorf("stream %d: %d bytes, %v", i, len(got), err)
				}
			})
		}
		all.Wait()
	})
}

func TestAwaitEndsWhenDataFollowsTheClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(nil, Config{})
		st := s.add(1)
		go st.Await(func([]byte) bool { synctest.Wait(); return true }) // synctest fails if this never returns.
		synctest.Wait()
		s.mu.Lock()
		defer s.mu.Unlock()
		st.peerClosed = true
		st.wake()
		if st.take([]byte("late")) != nil {
			t.Error("refused")
		}
	})
}

func TestWhoWaitsIsWoken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		open := pair(t, func(Stream) { <-time.After(time.Hour) })
		conn := open()
		time.AfterFunc(time.Second, func() { _ = conn.SetReadDeadline(time.Now()) })
		if _, err := conn.Read([]byte{0}); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("by a new deadline: %v", err)
		}
		if n, err := conn.Write(make([]byte, 2*minWindow)); n != minWindow || !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("by the other end's Close: %d, %v", n, err)
		}
		other, began := open(), time.Now()
		time.AfterFunc(time.Second, func() { _ = other.Close() })
		if _, err := other.Read([]byte{0}); !errors.Is(err, io.ErrClosedPipe) || time.Since(began) != time.Second {
			t.Errorf("by Close: %v after %v", err, time.Since(began))
		}
	})
}

func TestCreditFollowsTheReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := New(nil, Config{}).add(1)
		for _, perSecond := range []int{4 << 20, 256 << 10} {
			for range 30 * 16 {
				<-time.After(time.Second / 16)
				b := make([]byte, min(st.allowed, perSecond/16))
				_ = st.take(b)
				_, _ = st.Read(b)
			}
			if st.window < perSecond || st.window > 2*perSecond {
				t.Errorf("window of %d bytes at %d a second", st.window, perSecond)
			}
		}
	})
}

// play sends bytes to a session whose streams nobody reads, and reads nothing itself. It returns why the session ended.
func play(held int, sent []byte) (why error) {
	a, b := net.Pipe()
	go func() {
		_, _ = a.Write(sent)
		_ = a.Close()
	}()
	s, ended := New(b, Config{}), make(chan struct{})
	s.held = held
	s.Run(func(Stream) { <-ended }, func(err error) { why = err; close(ended) })
	return why
}

func frame(kind byte, body []byte) []byte {
	return append(head{kind, 1, uint32(len(body))}.appendTo(nil), body...)
}

func TestHostileFramesEndTheSession(t *testing.T) {
	var bomb bytes.Buffer // Streaming compression omits the size from the header.
	encoder, _ := zstd.NewWriter(&bomb, zstd.WithWindowSize(64<<10))
	_, _ = encoder.Write(make([]byte, 8<<20))
	_ = encoder.Close()
	var flood []byte
	for i := range uint32(maxUnwritten / 4) {
		flood = head{openFrame, 3 + 2*i, 0}.appendTo(flood)
	}
	open, data := frame(openFrame, nil), frame(dataFrame, make([]byte, maxPayload))
	for want, sent := range map[string][]byte{
		"unknown kind":      []byte("GET / HTTP/1.1"),
		"2147483648 bytes":  head{dataFrame, 1, 2 << 30}.appendTo(nil),
		"unexpected EOF":    data[:100],
		"not open stream 1": open,
		"not open stream 2": head{openFrame, 2, 0}.appendTo(nil),
		"beyond its credit": bytes.Repeat(data, 3),
		"credit of more":    head{creditFrame, 1, 1<<32 - 1}.appendTo(nil),
		"exceeds":           frame(packedFrame, bomb.Bytes()),
		"decompress":        frame(packedFrame, []byte("no zstd")),
		"does not read":     flood,
	} {
		if err := play(0, slices.Concat(open, sent)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	if err := play(maxHeld, slices.Concat(open, data)); !strings.Contains(fmt.Sprint(err), "takes more than") {
		t.Errorf("beyond the memory of a session: %v", err)
	}
}

func FuzzFrames(f *testing.F) {
	packed, _ := new(packer).pack(frame(dataFrame, make([]byte, 1000)))
	f.Add(slices.Concat(frame(openFrame, nil), packed, frame(creditFrame, nil), frame(closeFrame, nil)))
	f.Fuzz(func(t *testing.T, sent []byte) {
		if play(0, sent) == nil {
			t.Error("a session ended without a reason")
		}
	})
}
