// SPDX-License-Identifier: Apache-2.0

// This file asks every route over a socket. "go test -rewrite" writes testdata/routes.txt anew.

package logviewer

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type bed struct {
	*Server
	tb      testing.TB
	changed time.Time // of the file that was written last
}

// start runs a logviewer over empty directories. tune may be nil.
func start(tb testing.TB, own config.Conf, tune func(*Config)) *bed {
	tb.Helper()
	cfg, err := ConfigFrom(config.Merge(config.Conf{config.StormLocalHostname: "node7"}, own), tb.TempDir())
	testbed.Must(tb, err)
	if tune != nil {
		tune(&cfg)
	}
	listeners, err := cfg.HTTP.Listen(tb.Context(), "127.0.0.1")
	testbed.Must(tb, err)
	s, ended := New(cfg, Deps{Listeners: listeners, Log: zap.NewNop()}), make(chan error)
	go func(ctx context.Context) { ended <- s.Run(ctx) }(tb.Context())
	tb.Cleanup(func() {
		if err := <-ended; !errors.Is(err, context.Canceled) {
			tb.Error(err)
		}
	})
	return &bed{s, tb, time.Unix(1000, 0)}
}

// path is that of a worker's file, and makes its directory; "../x" is a daemon's.
func (b *bed) path(file string) string {
	b.tb.Helper()
	path := filepath.Join(b.cfg.layout.Artifacts, file)
	testbed.Must(b.tb, os.MkdirAll(filepath.Dir(path), 0o750))
	return path
}

func packed(text string) string {
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	_, _ = io.WriteString(z, text) // a buffer takes all
	_ = z.Close()
	return out.String()
}

// write makes files from pairs of name and content, each a second newer than the one before.
func (b *bed) write(pairs ...string) {
	b.tb.Helper()
	for i := 0; i < len(pairs); i += 2 {
		b.changed = b.changed.Add(time.Second)
		testbed.Must(b.tb, os.WriteFile(b.path(pairs[i]), []byte(pairs[i+1]), 0o600), os.Chtimes(b.path(pairs[i]), b.changed, b.changed))
	}
}

func (b *bed) request(ctx context.Context, path string, headers ...string) *http.Request {
	b.tb.Helper()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, b.deps.Listeners.URL()+path, http.NoBody)
	testbed.Must(b.tb, err)
	r.Close = true
	r.Header.Set("Origin", "http://other.example")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	return r
}

// do gives status, name of an attachment, and body.
func (b *bed) do(r *http.Request) string {
	b.tb.Helper()
	answer, err := (&http.Client{Timeout: 5 * time.Minute}).Do(r)
	testbed.Must(b.tb, err)
	body, err := io.ReadAll(answer.Body)
	testbed.Must(b.tb, err, answer.Body.Close())
	if answer.Header.Get("Access-Control-Allow-Origin") != "" {
		b.tb.Errorf("%s has the headers %v", r.URL, answer.Header)
	}
	return strings.Join(strings.Fields(fmt.Sprint(answer.StatusCode, " ", answer.Header.Get("Content-Disposition"))), " ") + " " + string(body)
}

func (b *bed) get(path string, headers ...string) string {
	b.tb.Helper()
	return b.do(b.request(b.tb.Context(), path, headers...))
}

func TestRoutes(t *testing.T) {
	t.Parallel()
	b := start(t, nil, nil)
	b.write(
		"words-1-2/6700/worker.log.3.gz", "no gzip, boom",
		"words-1-2/6700/worker.log.2.gz", packed("oldest boom\nand boom\n"),
		"words-1-2/6700/worker.log.1.gz", packed("older, and quiet\n"),
		"words-1-2/6700/worker.log", "one boom\ntwo <script>\nthree für boom",
		"words-1-2/6700/worker.log.metrics", "newer\n",
		"words-1-2/6700/jstack-1.txt", "stacks",
		"words-1-2/6700/heap 1.bin", "heap",
		"words-1-2/6701/worker.log", "",
		`ü %41+"<b>-1-2/6700/worker.log`, "odd boom\n",
		"../nimbus.log", "daemon boom\n",
	)
	noise := regexp.MustCompile(`(?s)<!DOCTYPE.*<body>|</body></html>\n`)
	datadriven.RunTest(t, "testdata/routes.txt", func(_ *testing.T, d *datadriven.TestData) string {
		var out strings.Builder
		for path := range strings.Lines(d.Input) {
			out.WriteString(strings.TrimSpace(noise.ReplaceAllString(b.get(strings.TrimSpace(path)), "")) + "\n")
		}
		return strings.ReplaceAll(out.String(), b.origin(), "http://node7:8000")
	})
	if got := b.get("/api/v1/download?file=nimbus.log&is-daemon=yes", "Range", "bytes=7-10"); got != `206 attachment; filename="node7-nimbus.log" boom` {
		t.Errorf("a range gives %s", got)
	}
}

func TestLimits(t *testing.T) {
	t.Parallel()
	b := start(t, config.Conf{config.UiEnableJsonp: true}, nil)
	b.write("a/1/worker.log", strings.Repeat("q", maxPage+5))
	const file = "?file=a/1/worker.log"
	for path, want := range map[string]int{
		"log" + file: pageBytes, "log" + file + "&length=99999999": maxPage, "page" + file + "&length=99999999": maxJSONPage,
	} {
		if got := strings.Count(b.get("/api/v1/"+path), "q"); got != want {
			t.Errorf("%s has %d bytes of the log, want %d", path, got, want)
		}
	}
	search := "/api/v1/search" + file + "&search-string="
	for path, want := range map[string]string{
		search + "q&num-matches=5000":            `"nextByteOffset":1000,`,
		search + strings.Repeat("q", 1024):       `"nextByteOffset":10240,`,
		search + strings.Repeat("q", 1025):       "500 ",
		"/api/v1/listLogs?callback=show":         `200 show(["a/1/worker.log"]);`,
		"/api/v1/listLogs?callback=alert(1)%3Bf": `200 ["a`,
	} {
		if got := b.get(path); !strings.Contains(got, want) {
			t.Errorf("%.80s gives %.200s, want %s", path, got, want)
		}
	}
}
