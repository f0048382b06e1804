// SPDX-License-Identifier: Apache-2.0

// This file is peers who send anything but requests, or nothing, or do not read.

package httpd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/internal/testbed"
)

const limit = time.Minute

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type bed struct {
	Listeners
	tb testing.TB
}

// serve runs a server on free ports until the test ends.
func serve(tb testing.TB, cfg Config, files *fdlimit.Share, handler http.HandlerFunc) *bed {
	tb.Helper()
	cfg.Port, cfg.TLSPort = min(cfg.Port, 0), 0
	l, err := cfg.Listen(tb.Context(), "127.0.0.1")
	testbed.Must(tb, err)
	ended := make(chan error)
	go func() { ended <- cfg.Serve(tb.Context(), l, cfg.Login.Guard(handler), files, zap.NewNop()) }()
	tb.Cleanup(func() {
		if err := <-ended; !errors.Is(err, context.Canceled) {
			tb.Error(err)
		}
	})
	return &bed{l, tb}
}

func tellCaller(w http.ResponseWriter, r *http.Request) { _, _ = fmt.Fprint(w, CallerOf(r.Context())) }

func start(tb testing.TB, timeout time.Duration, files *fdlimit.Share) *bed {
	tb.Helper()
	return serve(tb, Config{HeaderBytes: 4096, Timeout: timeout}, files, tellCaller)
}

const (
	line = "GET / HTTP/1.1\r\n"
	head = line + "Host: localhost\r\n"
)

// send opens a connection that lasts as long as the test.
func (b *bed) send(text string) net.Conn {
	b.tb.Helper()
	conn, err := (&net.Dialer{}).DialContext(b.tb.Context(), "tcp", b.Plain.Addr().String())
	testbed.Must(b.tb, err)
	b.tb.Cleanup(func() { _ = conn.Close() })
	testbed.Must(b.tb, conn.SetDeadline(time.Now().Add(limit)))
	_, _ = io.WriteString(conn, text) // the server may hang up before the end
	return conn
}

// ended waits until the server has hung up, and gives what came before.
func (b *bed) ended(conn net.Conn) string {
	b.tb.Helper()
	got, err := io.ReadAll(conn)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		b.tb.Fatalf("the connection is still open after %.100q", got)
	}
	testbed.Must(b.tb, conn.Close())
	return string(got)
}

func (b *bed) works() {
	b.tb.Helper()
	if got := b.ended(b.send(head + "Connection: close\r\n\r\n")); !strings.HasPrefix(got, "HTTP/1.1 200") {
		b.tb.Fatalf("a good peer gets %q", got)
	}
}

func TestHostileRequests(t *testing.T) {
	t.Parallel()
	b := start(t, time.Hour, nil)
	noise := make([]byte, 1000)
	_, _ = rand.Read(noise) // never fails
	for _, c := range []struct{ name, text, status string }{
		{"random bytes", "\x00" + string(noise) + "\r\n\r\n", "400"},
		{"a header without end", head + "X: " + strings.Repeat("x", 16<<10), "431"},
		{"2 GiB announced, and not waited for", head + "Content-Length: 2147483648\r\n\r\n", "200"},
		{"another's name for loopback", line + "Host: other.example:8080\r\nConnection: close\r\n\r\n", "403"},
	} {
		if got := b.ended(b.send(c.text)); !strings.HasPrefix(got, "HTTP/1.1 "+c.status) {
			t.Errorf("%s: %.200q", c.name, got)
		}
	}
	b.works()
}

func TestHalfRequestsAreGivenUp(t *testing.T) {
	t.Parallel()
	b := start(t, 50*time.Millisecond, nil)
	for _, text := range []string{"", head, head + "Content-Length: 10\r\n\r\nhalf"} {
		b.ended(b.send(text))
	}
}

func TestIdlePeersKeepNobodyOut(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	for peers, files := range map[int]*fdlimit.Share{10_000: nil, 2 * DefaultMaxConns: fdlimit.New(16).Share()} {
		b, most := start(t, time.Hour, files), DefaultMaxConns
		if files != nil {
			most = 12 // a quarter is never shared out
		}
		var idle []net.Conn
		for range peers {
			if idle = append(idle, b.send(line)); len(idle) > 2*most {
				b.ended(idle[0])
				idle = idle[1:]
			}
		}
		b.works()
		for _, conn := range idle[:len(idle)-most] {
			b.ended(conn)
		}
	}
}

func TestTheEndOfAWaitCountsAsActivity(t *testing.T) {
	t.Parallel()
	step := make(chan struct{})
	pause := func(ctx context.Context) {
		for range 2 { // One step tells the test that the handler is here, and one lets the handler go on.
			select {
			case step <- struct{}{}:
			case <-ctx.Done():
			}
		}
	}
	b := serve(t, Config{Timeout: time.Hour, MaxConns: 2}, nil, func(w http.ResponseWriter, r *http.Request) {
		done := Waiting(r.Context())
		pause(r.Context())
		done()
		pause(r.Context())
		_, _ = io.WriteString(w, "the answer")
	})
	caller := b.send(head + "Connection: close\r\n\r\n")
	<-step
	first := b.send("")
	second := b.send("")
	b.ended(first) // The server has accepted the second one.
	<-step
	<-step
	b.send("")
	b.ended(second)
	<-step
	if got := b.ended(caller); !strings.HasSuffix(got, "the answer") {
		t.Errorf("the caller got %q", got)
	}
}

func TestSlowReadersAreCutOff(t *testing.T) {
	t.Parallel()
	const patience = time.Second
	for name, writer := range map[string]func(http.ResponseWriter) io.Writer{
		"an answer": func(w http.ResponseWriter) io.Writer { return w },
		"a stream":  func(w http.ResponseWriter) io.Writer { return Flowing(w, patience) },
	} {
		ended := make(chan error, 1)
		serve(t, Config{Timeout: patience}, nil, func(w http.ResponseWriter, _ *http.Request) {
			_, err := io.Copy(writer(w), rand.Reader)
			ended <- err
		}).send(head + "\r\n")
		select {
		case err := <-ended:
			if !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("%s: %v", name, err)
			}
		case <-time.After(limit):
			t.Errorf("%s is still being sent", name)
		}
	}
}

func TestStreamsOutliveTheTimeout(t *testing.T) {
	t.Parallel()
	const timeout = time.Second
	b := serve(t, Config{Timeout: timeout}, nil, func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(2*timeout + timeout/2):
			_, _ = io.WriteString(Flowing(w, limit), "late")
		case <-r.Context().Done():
		}
	})
	if got := b.ended(b.send(head + "Connection: close\r\n\r\n")); !strings.Contains(got, "late") {
		t.Errorf("%q", got)
	}
}

func TestAStreamEndsWholeAfterAPause(t *testing.T) {
	t.Parallel()
	const patience = time.Second
	b := serve(t, Config{Timeout: limit}, nil, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(Flowing(w, patience), "early")
		select {
		case <-time.After(patience + patience/2):
		case <-r.Context().Done():
		}
	})
	if got := b.ended(b.send(head + "Connection: close\r\n\r\n")); !strings.HasSuffix(got, "early\r\n0\r\n\r\n") {
		t.Errorf("%q", got)
	}
}

// net/http does not look at a connection while a body is unread. Who waits for a turn then, as a password does, would pile up without bound.
func TestRequestsEndWithTheirConnection(t *testing.T) {
	t.Parallel()
	began, ended := make(chan struct{}), make(chan struct{})
	b := serve(t, Config{Timeout: time.Hour}, fdlimit.New(16).Share(), func(_ http.ResponseWriter, r *http.Request) {
		close(began)
		<-r.Context().Done()
		close(ended)
	})
	b.send(head + "Content-Length: 1\r\n\r\n")
	<-began
	for range 16 {
		b.send(line)
	}
	select {
	case <-ended:
	case <-time.After(limit):
		t.Error("a request goes on whose connection had to make room")
	}
}
