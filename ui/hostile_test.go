// SPDX-License-Identifier: Apache-2.0

// This file is peers who do not read, or ask nonsense. Package httpd has those who do not speak HTTP.

package ui

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestSlowReadersHoldNoTurn(t *testing.T) {
	t.Parallel()
	b := start(t, time.Hour)
	tcp, _ := b.listener.(*net.TCPListener)
	raw, err := tcp.SyscallConn()
	testbed.Must(t, err)
	testbed.Must(t, raw.Control(func(fd uintptr) { // so the kernel cannot take a whole answer
		testbed.Must(t, syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_SNDBUF, 4096))
	}))
	testbed.Must(t, b.cluster.AddEvents(t.Context(), []cluster.Event{{Why: strings.Repeat("x", 512<<10)}}))
	for range maxReading + 1 {
		conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", b.listener.Addr().String())
		testbed.Must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		testbed.Must(t, conn.SetDeadline(time.Now().Add(nimbustest.Limit)))
		_, err = io.WriteString(conn, strings.Repeat("GET /api/v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n", 100))
		_, began := conn.Read(make([]byte, 1))
		testbed.Must(t, err, began)
	}
	if status, body := b.call(http.MethodGet, "/api/v1/state"); status != http.StatusOK {
		t.Fatalf("a good peer gets %d %s", status, body)
	}
}

func FuzzRequest(f *testing.F) {
	handler := start(f, nimbustest.Limit).handler()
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

// FuzzAction has no topology to act on, so each request is either bad or about an unknown one.
func FuzzAction(f *testing.F) {
	handler := serveSite(f, nimbustest.Start(f, nimbustest.Options{Quiet: true}), nil, nil).handler()
	f.Add("0", `{"rebalanceOptions": {"numWorkers": "2", "executors": {"a": null}}, "namedLoggerLevels": {"a": null}}`)
	f.Add("<b>\xff:", `{"rebalanceOptions": [[[1e999`)
	f.Fuzz(func(t *testing.T, part, body string) {
		for _, request := range []string{"POST rebalance/1", "POST logconfig?", "POST debug/enable/1", "GET profiling/dumpheap/h"} {
			method, path, _ := strings.Cut(request, " ")
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, "/api/v1/topology/t-1-1/"+path+url.PathEscape(part), strings.NewReader(body)))
			if status := w.Header().Get(httpd.StatusHeader); status != "400" && status != "404" || !json.Valid(w.Body.Bytes()) || strings.Contains(w.Body.String(), "<") {
				t.Errorf("%s: %s %s", request, status, w.Body)
			}
		}
	})
}
