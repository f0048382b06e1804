// SPDX-License-Identifier: Apache-2.0

// This file has the search's property, and logs that are larger than memory.

package logviewer

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestScanFindsWhatAPlainSearchFinds(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		letters := rapid.SampledFrom([]byte("aab"))
		text, needle := rapid.SliceOfN(letters, rapid.IntRange(0, 1500).Draw(t, "least"), 1500).Draw(t, "text"), rapid.SliceOfN(letters, 1, 8).Draw(t, "needle")
		var got, want []string
		for at := 0; at < len(text); at++ {
			if end := at + len(needle); bytes.HasPrefix(text[at:], needle) {
				want = append(want, fmt.Sprintf("%d %s %s", at, text[max(0, at-contextBytes):at], text[end:min(len(text), end+contextBytes)]))
				at = end - 1
			}
		}
		buf := make([]byte, len(needle)+2*contextBytes+rapid.IntRange(1, 900).Draw(t, "room"))
		err := scan(iotest.HalfReader(bytes.NewReader(text)), needle, buf, func(h hit) bool {
			got = append(got, fmt.Sprintf("%d %s %s", h.offset, h.before, h.after))
			return true
		})
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Fatal(diff, err)
		}
	})
}

// sparse makes a log that has holes up to an offset, and then text.
func (b *bed) sparse(file string, offset int64, text string) {
	b.tb.Helper()
	f, err := os.Create(b.path(file))
	testbed.Must(b.tb, err)
	_, err = f.WriteAt([]byte(text), offset)
	testbed.Must(b.tb, err, f.Close())
}

// inMemory puts the logs on a tmpfs. Holes that are read from a disk fill the page cache.
func inMemory(tb testing.TB) func(*Config) {
	tb.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "gust-logs") //nolint:usetesting // TempDir is on the disk
	testbed.Must(tb, err)
	tb.Cleanup(func() { testbed.Must(tb, os.RemoveAll(dir)) })
	return func(cfg *Config) { cfg.layout.Artifacts = dir }
}

// TestFiveGiB counts the memory of the whole process, so it runs alone.
func TestFiveGiB(t *testing.T) { //nolint:paralleltest // see above
	testbed.Long(t)
	b := start(t, nil, inMemory(t))
	b.sparse("a/1/worker.log", 5<<30, "at last\n")
	b.write("a/2/worker.log.1.gz", strings.Repeat(packed(strings.Repeat("x", 1<<20)), 64)+packed("at last\n"))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for path, want := range map[string]string{
		"log?file=a/1/worker.log":                                                    "\x00at last\n</pre>",
		"page?file=a/1/worker.log&start=5368709123":                                  `"text":"last\n"`,
		"search?file=a/1/worker.log&search-string=last":                              `"byteOffset":5368709123,`,
		"search?file=a/1/worker.log&search-string=last&start-byte-offset=5368709000": "start=5368683525",
		"search?file=a/2/worker.log.1.gz&search-string=last":                         `"byteOffset":67108867,`,
	} {
		if got := b.get("/api/v1/" + path); !strings.Contains(got, want) {
			t.Errorf("%s gives %.300q", path, got)
		}
	}
	if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > 8<<20 {
		t.Errorf("%d bytes were taken", after.TotalAlloc-before.TotalAlloc)
	}
}

func TestASearchEndsWithItsClientAndHoldsNobodyUp(t *testing.T) {
	t.Parallel()
	b := start(t, nil, inMemory(t))
	b.sparse("a/1/worker.log", 1<<50, "last") // it would take days
	const searches = maxReading + 1
	began, ended, handler := make(chan bool, searches), make(chan bool, searches), b.handler()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began <- true
		handler.ServeHTTP(w, r)
		ended <- true
	}))
	defer server.Close()
	ctx, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	for i := range searches {
		r := b.request(ctx, []string{"/api/v1/search?file=a/1/worker.log&", "/api/v1/deepSearch/a?"}[i%2]+"search-string=last")
		r.URL.Host = server.Listener.Addr().String()
		go func() { _, _ = http.DefaultClient.Do(r) }() //nolint:bodyclose // there is no answer
		<-began
	}
	if got := b.get("/api/v1/page?file=a/1/worker.log&length=4"); !strings.Contains(got, `"last"`) || len(ended) > 0 {
		t.Errorf("beside %d searches a page is %s", searches-len(ended), got)
	}
	hangUp()
	testbed.Until(t, "the searches to end", func() bool { return len(ended) == searches })
}

func TestASearchMayOutlastTheTimeOfAnAnswer(t *testing.T) {
	t.Parallel()
	const timeout = time.Second
	b := start(t, nil, func(cfg *Config) { cfg.HTTP.Timeout = timeout })
	b.write("a/1/worker.log", "last")
	testbed.Must(t, b.reading.take(t.Context()), b.reading.take(t.Context()))
	time.AfterFunc(3*timeout, b.reading.give)
	if got := b.get("/api/v1/search?file=a/1/worker.log&search-string=last"); !strings.Contains(got, `"byteOffset":0`) {
		t.Error(got)
	}
}

func TestPackedLogThatIsCutOffIsAnError(t *testing.T) {
	t.Parallel()
	b := start(t, nil, nil)
	whole := packed(strings.Repeat("some words\n", 1000))
	b.write("a/1/worker.log.1.gz", whole[:len(whole)/2])
	if got := b.get("/api/v1/search?file=a/1/worker.log.1.gz&search-string=none"); !strings.HasPrefix(got, "500") || !strings.Contains(got, "worker.log.1.gz") {
		t.Error(got)
	}
}
