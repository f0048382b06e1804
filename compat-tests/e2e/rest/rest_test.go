// SPDX-License-Identifier: Apache-2.0

// This file starts the site and the topology, and makes requests.

package rest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/ui"
)

const (
	name   = "wörter und so"
	odd    = `a b/c+%41 ü<script>`
	secret = "hunter2-hunter2"
	limit  = 2 * time.Minute
)

type bed struct {
	*testing.T
	site    *gustcluster.Site
	id      string
	path    string // of the topology, below /api/v1/
	trigger string
	routes  *http.ServeMux
	unasked map[string]bool
}

func TestStormRoutes(t *testing.T) {
	b := start(t)
	for _, step := range []struct {
		name string
		run  func(*bed)
	}{
		{"Keys", (*bed).keys},
		{"Numbers", (*bed).numbers},
		{"OddNames", (*bed).oddNames},
		{"Errors", (*bed).faults},
		{"Tuning", (*bed).tuning},
		{"Profiling", (*bed).profiling},
		{"LifeCycle", (*bed).lifeCycle},
	} {
		t.Run(step.name, func(t *testing.T) {
			own := *b
			own.T = t
			step.run(&own)
		})
	}
	for pattern := range b.unasked {
		t.Errorf("no request for %s was answered", pattern)
	}
}

func (b *bed) must(errs ...error) {
	b.Helper()
	if err := errors.Join(errs...); err != nil {
		b.Fatal(err)
	}
}

func start(t *testing.T) *bed {
	t.Helper()
	dir := t.TempDir()
	b := &bed{T: t, trigger: filepath.Join(dir, "trigger"), routes: http.NewServeMux(), unasked: map[string]bool{}}
	for _, pattern := range ui.StormRoutes() {
		b.routes.Handle(pattern, http.NotFoundHandler())
		b.unasked[pattern] = true
	}
	gust, err := testbed.Binary()
	b.must(err)
	b.site = gustcluster.Prepare(t, gustcluster.Options{Dir: dir, Dev: true, Slots: 3, More: []string{"site.password: " + secret, "worker.profiler.enabled: true"}})
	b.must(b.site.Start(t.Context()))
	words := filepath.Join(dir, "words")
	harness.Build(t, words, "words")
	argv := []string{
		gust, "submit", words, "--name", name, "-c", fmt.Sprint("nimbus.thrift.port=", b.site.NimbusPort), "-c", "compat.trigger=" + b.trigger,
		"-c", "own.token=" + secret, "-c", "topology.stats.sample.rate=1.0", "-c", "executor.metrics.frequency.secs=1",
		"-c", "topology.eventlogger.executors=1",
	}
	if text, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%q: %v\n%s", argv, err, text)
	}
	b.id, err = b.site.TopologyID(t.Context(), name)
	b.must(err)
	b.path = "topology/" + url.PathEscape(b.id)
	b.await("tuples at every executor", func() bool {
		for _, component := range []string{"spout", "split", "count", odd, "__acker"} {
			page := b.get(b.path + "/component/" + url.PathEscape(component) + "?sys=true")
			reported := list(page, "executorStats") // It lacks the executors whose worker has not reported yet.
			if len(reported) == 0 || strconv.Itoa(len(reported)) != text(page, "executors") {
				return false
			}
			for _, e := range reported {
				if text(e, "acked") == "0" {
					return false
				}
			}
		}
		return text(b.get(b.path), "topologyStats", 0, "acked") != "0" && len(list(b.get(b.path), "topologyStats")) > 0
	})
	return b
}

func (b *bed) await(what string, holds func() bool) {
	b.Helper()
	testbed.Poll{Limit: limit, Every: 100 * time.Millisecond}.Until(b, what, holds)
}

// call asks as a script does. Numbers stay as they were written.
func (b *bed) call(method, path, body string) (answer *http.Response, value any) {
	b.Helper()
	r, err := http.NewRequestWithContext(b.Context(), method, fmt.Sprintf("http://127.0.0.1:%d/api/v1/%s", b.site.UIPort, path), strings.NewReader(body))
	b.must(err)
	answer, err = http.DefaultClient.Do(r)
	b.must(err)
	raw, err := io.ReadAll(answer.Body)
	decoder := json.NewDecoder(strings.NewReader(string(raw)))
	decoder.UseNumber()
	b.must(err, answer.Body.Close(), decoder.Decode(&value))
	if strings.Contains(string(raw), secret) || strings.Contains(string(raw), "<") {
		b.Errorf("%s has a secret or a tag: %s", path, raw)
	}
	if _, pattern := b.routes.Handler(r); answer.StatusCode == http.StatusOK {
		delete(b.unasked, pattern)
	}
	return answer, value
}

func (b *bed) ok(method, path, body string) any {
	b.Helper()
	answer, value := b.call(method, path, body) //nolint:bodyclose // call has
	if answer.StatusCode != http.StatusOK {
		b.Fatalf("%s %s: %s %v", method, path, answer.Status, value)
	}
	return value
}

func (b *bed) get(path string) any {
	b.Helper()
	return b.ok(http.MethodGet, path, "")
}

// want compares the text of a value inside an answer.
func (b *bed) want(want string, value any, path ...any) {
	b.Helper()
	if got := text(value, path...); got != want {
		b.Errorf("%v is %s, want %s", path, got, want)
	}
}

// at follows keys and indexes; what is not there is nil.
func at(value any, path ...any) any {
	for _, step := range path {
		switch step := step.(type) {
		case string:
			keys, _ := value.(map[string]any)
			value = keys[step]
		case int:
			items, _ := value.([]any)
			if value = nil; step < len(items) {
				value = items[step]
			}
		}
	}
	return value
}

func text(value any, path ...any) string { return fmt.Sprint(at(value, path...)) }

func list(value any, path ...any) []any {
	items, _ := at(value, path...).([]any)
	return items
}
