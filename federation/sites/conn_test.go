// SPDX-License-Identifier: Apache-2.0

// This file tests streams over TLS and a real socket whose buffers fill up.

package sites

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/sites/mux"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
)

func securedPair(t *testing.T) (near, far *secureConn) {
	t.Helper()
	dir := t.TempDir()
	testbed.Must(t, NewIdentity(dir, "eu"))
	cfg := Config{Name: "eu"}
	cfg.Certificate, cfg.Key = Files(dir, "eu")
	cfg.Peers = map[string]Peer{"eu": {Name: "eu", Certificate: cfg.Certificate}}
	identity, err := LoadIdentity(cfg)
	ln, err2 := net.Listen("tcp", "127.0.0.1:0")
	testbed.Must(t, err, err2)
	a, err := net.Dial("tcp", ln.Addr().String())
	b, err2 := ln.Accept()
	testbed.Must(t, err, err2, ln.Close())
	var accepting sync.WaitGroup
	accepting.Go(func() { far, err2 = secure(t.Context(), b, tls.Server, identity.serverConfig(new(string))) })
	near, err = secure(t.Context(), a, tls.Client, identity.clientConfig("eu"))
	accepting.Wait()
	testbed.Must(t, err, err2)
	near.link, far.link = &link{}, &link{}
	return near, far
}

func TestWhatTLSWritesByItselfWaitsForNoPeer(t *testing.T) {
	near, far := securedPair(t)
	defer func() { testbed.Must(t, near.Close(), far.Close()) }()
	testbed.Must(t, near.SetWriteDeadline(time.Now().Add(time.Minute)))
	// Go's TLS cannot be made to request key updates. This write simulates more replies to them than the sockets can hold.
	_, err := near.transport.Write(make([]byte, 32<<20))
	testbed.Must(t, err)
	if near.WriteNow([]byte("tuple")) {
		t.Error("all is sent, though nobody reads")
	}
}

func TestWritesThatDoNotWaitKeepTheirOrderWhenTheSocketFills(t *testing.T) {
	const streams, size, part = 40, 300_000, 1000
	a, b := securedPair(t)
	near, far := mux.New(a, mux.Config{Caller: true}), mux.New(b, mux.Config{})
	sent, whole := make([]byte, size), make(chan bool, streams)
	_, _ = rand.Read(sent)
	var running sync.WaitGroup
	defer running.Wait()
	defer near.Close(io.EOF)
	running.Go(func() { near.Run(nil, func(error) {}) })
	var all [streams]mux.Stream
	for i := range all {
		all[i], _ = near.Open()
	}
	// Nobody reads yet. Once the socket has accepted only part of a write, TryWrite refuses all further ones.
	var at [streams]int
	for i, refused, began := 0, 0, time.Now(); refused < 100 || at[0] == 0; i = (i + 1) % streams {
		if n := all[i].TryWrite(sent[at[i]:][:part]); n > 0 {
			at[i], refused = at[i]+n, 0
		} else if refused++; clock.Wait(t.Context(), time.Millisecond) != nil || time.Since(began) > time.Minute {
			t.Fatal("nothing is written")
		}
	}
	running.Go(func() {
		far.Run(func(s mux.Stream) {
			var got []byte
			for space := make([]byte, part); len(got) < size; {
				s.Await(func(p []byte) bool {
					if len(got)/part%7 == 0 || len(got)+len(p) == size {
						return false
					}
					got = append(got, p...)
					return true
				})
				n, err := s.Read(space)
				got = append(got, space[:n]...)
				if err != nil {
					break
				}
			}
			whole <- bytes.Equal(got, sent)
		}, func(error) {})
	})
	for i, s := range all {
		running.Go(func() {
			for p := range slices.Chunk(sent[at[i]:], part) {
				if s.TryWrite(p) == 0 {
					_, _ = s.Write(p) // The reader detects any failure.
				}
			}
		})
	}
	for range streams {
		if !<-whole {
			t.Error("a stream is not what was written")
		}
	}
}
