// SPDX-License-Identifier: Apache-2.0

// This file tests a server with peers that send garbage, stop reading or disappear.

package drpc

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/intake"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const httpHead = " HTTP/1.1\r\nHost: localhost\r\n"

// send opens a connection that lasts as long as the test.
func (b *bed) send(l net.Listener, data string) net.Conn {
	b.tb.Helper()
	conn, err := net.Dial("tcp", l.Addr().String())
	testbed.Must(b.tb, err)
	b.tb.Cleanup(func() { _ = conn.Close() })
	testbed.Must(b.tb, conn.SetDeadline(time.Now().Add(2*time.Minute)))
	_, _ = io.WriteString(conn, data) // the server may hang up before the end
	return conn
}

// rest waits until the server has hung up, and returns what it has sent.
func (b *bed) rest(conn net.Conn) string {
	b.tb.Helper()
	got, err := io.ReadAll(conn)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		b.tb.Fatalf("the connection is still open after %.100q", got)
	}
	return string(got)
}

func framed(message string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(message)))) + message
}

func executeFrame(tb testing.TB, args string) string {
	tb.Helper()
	body, err := rpc.Encode(tb.Context(), &storm.DistributedRPCExecuteArgs{FunctionName: "f", FuncArgs_: args})
	testbed.Must(tb, err)
	return framed("\x80\x01\x00\x01" + framed("execute") + "\x00\x00\x00\x01" + string(body))
}

func TestGarbage(t *testing.T) {
	t.Parallel()
	b := start(t, nil)
	b.serve()
	ports := b.deps.Listeners
	for _, l := range []net.Listener{ports.Calls, ports.Invocations} {
		b.rest(b.send(l, framed("\xff"+rand.Text())))
		b.rest(b.send(l, "\x7f\xff\xff\xff"))
		b.send(l, executeFrame(t, "half")[:20])
	}
	b.send(ports.HTTP.Plain, "POST /drpc/f"+httpHead+"Content-Length: 10\r\n\r\nhalf")
	for data, status := range map[string]string{
		"\x00" + rand.Text() + "\r\n\r\n":                                "400",
		"GET /drpc/f/%zz" + httpHead + "\r\n":                            "400",
		"GET /drpc/f/" + strings.Repeat("x", 16<<10):                     "431",
		"POST /drpc/f" + httpHead + "Content-Length: 2147483648\r\n\r\n": "413",
		"POST /drpc/f" + httpHead + "Transfer-Encoding: chunked\r\n\r\n100000\r\n" + strings.Repeat("x", 1<<20) + "\r\n0\r\n\r\n": "413",
	} {
		if got := b.rest(b.send(ports.HTTP.Plain, data)); !strings.HasPrefix(got, "HTTP/1.1 "+status) {
			t.Errorf("%.60q gives %.100q", data, got)
		}
	}
	b.works()
}

func TestCompressedBodiesAreRefused(t *testing.T) {
	t.Parallel()
	b := start(t, nil)
	b.serve()
	for encoding, status := range map[string]string{"gzip": "415", "identity\r\nContent-Encoding: br": "415", "Identity": "200", "": "200"} {
		post := "POST /drpc/f" + httpHead + "Connection: close\r\nContent-Encoding: " + encoding + "\r\nContent-Length: 1\r\n\r\nx"
		if got := b.rest(b.send(b.deps.Listeners.HTTP.Plain, post)); !strings.HasPrefix(got, "HTTP/1.1 "+status) {
			t.Errorf("%q gives %.100q", encoding, got)
		}
	}
}

func TestOversizedFramesAreLoggedWithTheirKey(t *testing.T) {
	t.Parallel()
	core, logs := observer.New(zap.WarnLevel)
	b := start(t, nil, func(s *Server) { s.deps.Log = zap.New(core) })
	for _, l := range []net.Listener{b.deps.Listeners.Calls, b.deps.Listeners.Invocations} {
		b.rest(b.send(l, "\x00\x20\x00\x00"))
	}
	if logs.FilterField(zap.String("key", config.DrpcMaxBufferSize)).Len() != 2 {
		t.Errorf("the warnings are %v", logs.All())
	}
}

func TestIdleConnectionsDoNotEvictWaitingCallers(t *testing.T) {
	t.Parallel()
	b := start(t, nil, func(s *Server) { s.cfg.HTTP.MaxConns = 8 })
	waiting := b.send(b.deps.Listeners.HTTP.Plain, "GET /drpc/f/first"+httpHead+"Connection: close\r\n\r\n")
	b.until("the request", func(f MetricsSnapshot) bool { return f.Functions["f"].Queued == 1 })
	var idle []net.Conn
	for range 40 {
		idle = append(idle, b.send(b.deps.Listeners.HTTP.Plain, ""))
	}
	b.rest(idle[30])
	b.serve()
	if got := b.rest(waiting); !strings.HasSuffix(got, "first!") {
		t.Errorf("the waiting caller got %q", got)
	}
}

func TestCallersThatDisconnect(t *testing.T) {
	t.Parallel()
	b := start(t, nil)
	thrift := b.send(b.deps.Listeners.Calls, executeFrame(t, ""))
	web := b.send(b.deps.Listeners.HTTP.Plain, "POST /drpc/f"+httpHead+"Content-Length: 1\r\n\r\nx")
	b.until("two requests", func(f MetricsSnapshot) bool { return f.Functions["f"].Queued == 2 })
	testbed.Must(t, thrift.Close(), web.Close())
	b.until("their removal", func(f MetricsSnapshot) bool {
		return f.Outcomes[Abandoned] == 2 && len(f.Functions) == 0 && f.Bytes == 0
	})
}

func TestCallersThatNeverRead(t *testing.T) {
	t.Parallel()
	const calls = 200 // their results are far more than the sockets buffer
	for name, deaf := range map[string]func(*bed) net.Conn{
		"Thrift": func(b *bed) net.Conn {
			return b.send(b.deps.Listeners.Calls, strings.Repeat(executeFrame(b.tb, "large"), calls))
		},
		"HTTP": func(b *bed) net.Conn {
			return b.send(b.deps.Listeners.HTTP.Plain, strings.Repeat("GET /drpc/f/large"+httpHead+"\r\n", calls))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := start(t, nil)
			b.serve()
			conn := deaf(b)
			b.until("an unsent result", func(f MetricsSnapshot) bool { return f.Bytes > 1<<19 })
			b.works()
			testbed.Must(t, conn.Close())
			b.until("its release", func(f MetricsSnapshot) bool { return f.Bytes == 0 })

			hasty := start(t, nil, func(s *Server) { s.writeTimeout = 20 * time.Millisecond })
			hasty.serve()
			conn = deaf(hasty)
			hasty.until("the server to hang up", func(f MetricsSnapshot) bool {
				_, err := conn.Write([]byte{0})
				return err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && f.Bytes == 0
			})
		})
	}
}

// TestWaitingRequestsHoldNoFrames would run out of the Thrift server's buffers, in which each of these requests takes 1 MiB.
func TestWaitingRequestsHoldNoFrames(t *testing.T) {
	t.Parallel()
	b := start(t, config.Conf{config.GustDrpcBufferMb: 4})
	for range 6 {
		b.send(b.deps.Listeners.Calls, executeFrame(t, strings.Repeat("x", 300<<10)))
	}
	b.until("six requests", func(f MetricsSnapshot) bool { return f.Functions["f"].Queued == 6 })
}

func TestAnUnfinishedBodyYieldsItsMemory(t *testing.T) {
	t.Parallel()
	b := start(t, nil, func(s *Server) { s.bodies = intake.New(9_999) })
	b.serve()
	b.send(b.deps.Listeners.HTTP.Plain, "POST /drpc/f"+httpHead+"Content-Length: 20000\r\n\r\n"+strings.Repeat("x", freeBytes+10_000))
	b.until("the half body", func(f MetricsSnapshot) bool { return f.Bytes == 10_000 })
	if got := b.request("POST", "/drpc/f", "", strings.Repeat("x", 2*freeBytes)); !strings.HasPrefix(got, "200") {
		t.Errorf("another large body gets %.100s", got)
	}
	b.until("its release", func(f MetricsSnapshot) bool { return f.Bytes == 0 })
}

func FuzzHTTP(f *testing.F) {
	f.Add([]byte("GET /drpc/f/a%2Fb" + httpHead + "\r\n"))
	f.Add([]byte("POST /drpc/f" + httpHead + "Content-Type: a/b; charset=iso-8859-1\r\nContent-Length: 1\r\n\r\n\xff"))
	cfg := configOf(f, nil)
	cfg.Timeout = 0
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(data)))
		if err != nil {
			return
		}
		s, w := New(cfg, Deps{Log: zap.NewNop()}), httptest.NewRecorder()
		s.serveHTTP(w, r)
		if facts := s.MetricsSnapshot(); w.Code < 400 || facts.Bytes != 0 || len(facts.Functions) != 0 {
			t.Errorf("status %d, and %+v is left", w.Code, facts)
		}
	})
}
