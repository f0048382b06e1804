// SPDX-License-Identifier: Apache-2.0

package edges_test

// This file runs the carriers of two sites between stand-ins for workers.

import (
	"context"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/edges"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/format/edgeproto"
	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// sites has an outbox with the tasks 3 and 4 in eu, which us reads.
type sites struct {
	t       *testing.T
	running sync.WaitGroup
	eu      *edges.Carrier
	ports   map[string]int
}

func start(t *testing.T) *sites {
	t.Helper()
	s := &sites{t: t, ports: map[string]int{"eu": testbed.Port(t), "us": testbed.Port(t)}}
	t.Cleanup(s.running.Wait)
	plan := multisite.Plan{
		Dataflow: true, Components: []multisite.Component{{ID: "in", First: 1, Last: 2}, {ID: "out", First: 3, Last: 4, Inbox: "in"}},
		Placement: multisite.Placement{Sites: map[string][]string{"in": {"us"}, "out": {"eu"}}},
	}
	for _, site := range []string{"eu", "us"} {
		c := edges.New(edges.Config{
			Site: site, Bind: "127.0.0.1", Span: multisite.Record{ID: "job", Plan: plan, Ports: map[string]int{"other": s.ports[site]}},
			Open:  func(_ context.Context, _ string, r edgeproto.Request) (net.Conn, error) { return s.open(site, r) },
			Guard: func(context.Context) (client, server workerauth.Secure, _ error) { return nil, nil, nil },
		}, zap.NewNop())
		if site == "eu" {
			s.eu = c
		}
		s.running.Go(func() {
			if err := c.Run(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	testbed.Until(t, "the carrier to run", func() bool {
		_, err := s.open("us", edgeproto.Request{Topology: "job", Outbox: "out"})
		return strings.Contains(err.Error(), "no worker")
	})
	return s
}

// open opens a stream from a site to eu.
func (s *sites) open(from string, r edgeproto.Request) (net.Conn, error) {
	here, there := net.Pipe()
	answer := make(chan error, 2)
	s.running.Go(func() {
		answer <- s.eu.Serve(s.t.Context(), from, r, there, func() error { answer <- nil; return nil })
		_ = there.Close()
	})
	if err := <-answer; err != nil {
		return nil, err
	}
	return here, nil
}

// worker starts a worker that sends its name and the task that was asked for, and then echoes.
func (s *sites) worker(name string) string {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	s.running.Go(func() {
		accept.Serve(s.t.Context(), ln, 100, func(conn net.Conn, _ func()) {
			if r, err := edgeproto.Read(conn); err == nil && edgeproto.Answer(conn, nil) == nil {
				_, _ = io.Copy(conn, io.MultiReader(strings.NewReader(name+strconv.Itoa(r.Task)), conn))
			}
		})
	})
	return ln.Addr().String()
}

func (s *sites) dial(site string) (conn net.Conn) {
	testbed.Until(s.t, "the port to open", func() bool {
		conn, _ = net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(s.ports[site]))
		return conn != nil
	})
	s.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (s *sites) expect(conn net.Conn, want string) {
	s.t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(conn, got); err != nil || string(got) != want {
		s.t.Fatalf("read %q (%v), want %q", got, err, want)
	}
}

func TestAnEdgeFollowsItsTask(t *testing.T) {
	t.Parallel()
	s := start(t)
	a, b := s.worker("a"), s.worker("b")
	s.eu.Assign(map[int32]string{3: a, 4: a})
	call := func(task int, want string) net.Conn {
		conn := s.dial("us")
		if err := edgeproto.Ask(conn, edgeproto.Request{Topology: "job", Outbox: "out", Task: task}); err != nil {
			t.Fatal(err)
		}
		s.expect(conn, want)
		return conn
	}
	staying, moving := call(0, "a0"), call(1, "a1")
	s.eu.Assign(map[int32]string{3: a, 4: b})
	if rest, _ := io.ReadAll(moving); len(rest) > 0 {
		t.Errorf("the moved task's connection has had %q", rest)
	}
	call(1, "b1")
	if _, err := staying.Write([]byte("echo")); err != nil {
		t.Fatal(err)
	}
	s.expect(staying, "echo")
}

func TestOnlyTheDeclaredEdgesAreCarried(t *testing.T) {
	t.Parallel()
	s := start(t)
	a := s.worker("a")
	s.eu.Assign(map[int32]string{1: a, 2: a, 3: a, 4: a, 5: a})
	good := edgeproto.Request{Topology: "job", Outbox: "out"}
	for r, want := range map[edgeproto.Request]string{
		{Topology: "other", Outbox: "out"}:         "another topology",
		{Topology: "job", Outbox: "in"}:            "no task 0 of an outbox",
		{Topology: "job", Outbox: "out", Task: 2}:  "no task 2",
		{Topology: "job", Outbox: "out", Task: -1}: "no task -1",
	} {
		_, fromPeer := s.open("us", r)
		for _, err := range []error{fromPeer, edgeproto.Ask(s.dial("us"), r)} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: got %v, want %q", r, err, want)
			}
		}
	}
	_, fromThird := s.open("asia", good)
	for _, err := range []error{fromThird, edgeproto.Ask(s.dial("eu"), good)} {
		if err == nil || !strings.Contains(err.Error(), "does not lead to site") {
			t.Errorf("a site that does not read the edge: %v", err)
		}
	}
	for _, garbage := range []string{"GET / HTTP/1.1\r\n\r\n", edgeproto.Magic + "\xff\xff", edgeproto.Magic + "\x01\x00{"} {
		conn := s.dial("us")
		_, _ = conn.Write([]byte(garbage))
		if answer, _ := io.ReadAll(conn); len(answer) > 0 {
			t.Errorf("%q was answered with %q", garbage, answer)
		}
	}
	for opened := 0; ; opened++ {
		stream, err := s.open("us", good)
		if err != nil && opened > 0 && strings.Contains(err.Error(), "too many connections") {
			break
		}
		if err != nil || opened > 100 {
			t.Fatalf("stream %d: %v", opened, err)
		}
		defer stream.Close() //nolint:errcheck // they must all be open at once
	}
}
