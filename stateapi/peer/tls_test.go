// SPDX-License-Identifier: Apache-2.0

// This file tests replication with TLS, and the change to it in a running site.

package peer_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/tlsconn"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
	"github.com/gust-stream/gust/stateapi/peer"
)

func tlsOf(t *testing.T, stores pkitest.Stores, more config.Conf) *peer.TLS {
	t.Helper()
	tls, err := peer.TLSFrom(config.Merge(stores.Machine(config.GustStateTls), more))
	if err != nil {
		t.Fatal(err)
	}
	return tls
}

// stripping removes the offer of TLS from the greetings in both directions, as an attacker on the path could.
type stripping struct{ net.Conn }

func strip(b []byte) []byte { return bytes.Replace(b, []byte("TLS:"), []byte("xxx:"), 1) }

func (s stripping) Write(b []byte) (int, error) { return s.Conn.Write(strip(b)) }

func (s stripping) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	return copy(b, strip(b[:n])), err
}

func TestWhoIsGreeted(t *testing.T) {
	t.Parallel()
	ca := pkitest.New(t)
	daemon, other := ca.Must(t, "daemon", pkitest.Valid), tlsOf(t, ca.Must(t, "ann", pkitest.Valid), config.Conf{config.NimbusSupervisorUsers: []any{"daemon"}})
	required, optional := tlsOf(t, daemon, nil), tlsOf(t, daemon, config.Conf{config.GustStateTlsOptional: true})
	for name, c := range map[string]struct {
		dialer, listener *peer.TLS
		key              string
		stripped         bool
		want             string
	}{
		"required":            {dialer: required, listener: required, want: "encrypted"},
		"optional":            {dialer: optional, listener: optional, want: "encrypted"},
		"optional, required":  {dialer: optional, listener: required, want: "encrypted"},
		"optional, off":       {dialer: optional, want: "plain"},
		"off, optional":       {listener: optional, want: "plain"},
		"required, off":       {dialer: required, want: "this machine requires TLS, which is off on the peer"},
		"off, required":       {listener: required, want: "the peer requires TLS, which is off here"},
		"a stripped offer":    {dialer: optional, listener: optional, stripped: true, want: "does not know this site's key"},
		"another key":         {dialer: required, listener: required, key: "guess", want: "does not know this site's key"},
		"a user that dials":   {dialer: other, listener: required, want: `"CN=ann" is not a daemon's`},
		"a user that listens": {dialer: required, listener: other, want: `"CN=ann" is not a daemon's`},
		"a listed name":       {dialer: other, listener: tlsOf(t, daemon, config.Conf{config.NimbusSupervisorUsers: []any{"ann"}}), want: "encrypted"},
		"expired":             {dialer: tlsOf(t, ca.Must(t, "old", pkitest.Expired), config.Conf{config.NimbusSupervisorUsers: []any{"daemon"}}), listener: required, want: "expired"},
	} {
		ln, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		near, err := new(net.Dialer).DialContext(t.Context(), "tcp", ln.Addr().String())
		far, err2 := ln.Accept()
		if err := errors.Join(err, err2, ln.Close()); err != nil {
			t.Fatal(err)
		}
		served := make(chan error)
		go func() {
			_, err := c.listener.Greet(far, []byte("key"), false)
			served <- errors.Join(err, far.Close())
		}()
		if c.stripped {
			near = stripping{near}
		}
		conn, err := c.dialer.Greet(near, []byte("key"+c.key), true)
		got := "plain"
		if err = errors.Join(err, near.Close(), <-served); err != nil {
			got = err.Error()
		} else if _, ok := conn.(*tlsconn.Conn); ok {
			got = "encrypted"
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAMismatchOfTLSCostsNoReplica(t *testing.T) {
	t.Parallel()
	s, b := written(t, 2)
	replicas := fmt.Sprint(s.record().Config.Copies)
	s.tls = tlsOf(t, pkitest.New(t).Must(t, "daemon", pkitest.Valid), nil)
	s.machines["m1"].stop()
	s.start("m1")
	s.repair()

	ctx, cancel := context.WithTimeout(t.Context(), 400*time.Millisecond)
	defer cancel()
	if b.m.store.Prepare(ctx, b.session, 3, batchOf(values(3, 10))) == nil {
		t.Fatal("a change was confirmed without its replica")
	}
	s.repair()
	if now := fmt.Sprint(s.record().Config.Copies); now != replicas {
		t.Fatalf("the replicas were %s, and are %s", replicas, now)
	}
	s.start("m2")
	b.succeed(s, "m2") // recovers over TLS what was replicated without it
	b.commit(4, values(4, 500))
	b.check()
}

// FuzzGreet checks that no recorded input passes the handshake.
func FuzzGreet(f *testing.F) {
	var greeting bytes.Buffer
	_ = peer.Greet(recorded{bytes.NewReader(nil), &greeting}, nil, true)
	f.Add(slices.Concat(greeting.Bytes(), make([]byte, 32)))
	f.Add(slices.Concat(greeting.Bytes()[:36], []byte("TLS:MUST")))
	f.Fuzz(func(t *testing.T, input []byte) {
		if peer.Greet(recorded{bytes.NewReader(input), io.Discard}, []byte("key"), false) == nil {
			t.Error("the input was accepted")
		}
	})
}

type recorded struct {
	io.Reader
	io.Writer
}
