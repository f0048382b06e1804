// SPDX-License-Identifier: Apache-2.0

// This file is peers who send anything but requests, or nothing, or do not read.

package ui

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/openfiles"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

const (
	line = "GET /api/v1/events HTTP/1.1\r\n"
	head = line + "Host: localhost\r\n"
)

// send opens a connection that lasts as long as the test.
func (b *bed) send(text string) net.Conn {
	b.tb.Helper()
	conn, err := (&net.Dialer{}).DialContext(b.tb.Context(), "tcp", b.listener.Addr().String())
	must(b.tb, err)
	b.tb.Cleanup(func() { _ = conn.Close() })
	must(b.tb, conn.SetDeadline(time.Now().Add(nimbustest.Limit)))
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
	must(b.tb, conn.Close())
	return string(got)
}

func (b *bed) works() {
	b.tb.Helper()
	if status, body := b.call(http.MethodGet, "/api/v1/state"); status != http.StatusOK {
		b.tb.Fatalf("a good peer gets %d %s", status, body)
	}
}

func (b *bed) open() int {
	b.conns.mu.Lock()
	defer b.conns.mu.Unlock()
	return len(b.conns.open)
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
	for peers, files := range map[int]*openfiles.Share{10_000: nil, 2 * mostConns: openfiles.New(16).Share()} {
		b, most := start(t, time.Hour, files), mostConns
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
		if open := b.open(); open > most {
			t.Errorf("%d connections are open, at most %d may be", open, most)
		}
	}
}

func TestSlowReaders(t *testing.T) {
	t.Parallel()
	stall := func(timeout time.Duration, readers int) *bed {
		b := start(t, timeout, nil)
		tcp, _ := b.listener.(*net.TCPListener)
		raw, err := tcp.SyscallConn()
		must(t, err)
		must(t, raw.Control(func(fd uintptr) { // so the kernel cannot take a whole answer
			must(t, syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_SNDBUF, 4096))
		}))
		must(t, b.cluster.AddEvents(t.Context(), []cluster.Event{{Why: strings.Repeat("x", 512<<10)}}))
		for range readers {
			_, _ = b.send(strings.Repeat(head+"\r\n", 100)).Read(make([]byte, 1)) // the answer has begun, or was given up
		}
		return b
	}
	stall(time.Hour, mostReading+1).works()
	b := stall(2*time.Second, 1)
	nimbustest.Until(t, "the reader is cut off", func() bool { return b.open() == 0 })
}

func FuzzRequest(f *testing.F) {
	handler := start(f, nimbustest.Limit, nil).handler()
	f.Add("words-1-2", "after=1")
	f.Add("../\x00\xff<script>", "after=%zz;callback=<script>")
	f.Fuzz(func(t *testing.T, id, query string) {
		for _, what := range []string{"stragglers", "events", "state"} {
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/api/v1/topology/"+url.PathEscape(id)+"-1/"+what, http.NoBody)
			r.URL.RawQuery = query
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, r)
			if w.Code >= http.StatusInternalServerError || !json.Valid(w.Body.Bytes()) || strings.Contains(w.Body.String(), "<") {
				t.Errorf("%s: %d %s", r.URL, w.Code, w.Body)
			}
		}
	})
}
