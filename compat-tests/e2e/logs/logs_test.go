// SPDX-License-Identifier: Apache-2.0

// This file follows each action from the REST API to the worker, and its file back.

package logs

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	supervisor = "one"
	gzipped    = "\x1f\x8b"
)

// kind is what the files of a kind of worker are called, and have in them.
type kind struct {
	name, logs, stacks       string
	heap, heapHead           string
	recording, recordingHead string
}

type bed struct {
	*testing.T
	site   *gustcluster.Site
	worker gustcluster.Worker
}

func TestActionsReachWorkers(t *testing.T) {
	s := start(t)
	for _, k := range []kind{
		{"java", "Loading executor tasks", "org.apache.storm.executor", "recording-*.bin", "JAVA PROFILE", "recording-*.jfr", "FLR\x00"},
		{"go", "[INFO]", "gust/worker", "heap-*.pprof", gzipped, "recording-*.pprof", gzipped},
	} {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			(&bed{T: t, site: s}).follow(k)
		})
	}
}

func start(t *testing.T) *gustcluster.Site {
	t.Helper()
	b, ctx, dir := &bed{T: t}, t.Context(), t.TempDir()
	gust, err := testbed.Binary()
	b.must(err)
	s := gustcluster.Prepare(t, gustcluster.Options{
		Dir: dir, Supervisors: map[string]string{supervisor: "localhost"}, Slots: 2,
		Under: map[string][]string{supervisor: {"sh", "-c", `exec "$@" --logviewer`, "sh"}},
		More:  []string{"gust.worker.cds.enabled: false"},
	})
	b.must(s.Start(ctx), s.StartDaemon(ctx, gustcluster.UI))
	var submits errgroup.Group
	submits.Go(func() error { return s.NewSteady("java", 1).Submit(ctx) })
	words := filepath.Join(dir, "words")
	harness.Build(t, words, "../rest/words")
	submit := exec.CommandContext(ctx, gust, "submit", words, "--name", "go", "-c", fmt.Sprint("nimbus.thrift.port=", s.NimbusPort), "-c", "topology.workers=1")
	if text, err := submit.CombinedOutput(); err != nil {
		t.Fatalf("gust submit: %v\n%s", err, text)
	}
	b.must(submits.Wait())
	return s
}

func (b *bed) follow(k kind) {
	id, err := b.site.TopologyID(b.Context(), k.name)
	b.must(err)
	b.awaitNewWorker(id)
	b.await("the worker's log", func() bool {
		return strings.Contains(b.get(b.api("topology/"+id+"/logs/search?search-string="+url.QueryEscape(k.logs))), "/worker.log")
	})
	act := func(action, more string) string {
		return b.get(b.api(fmt.Sprintf("topology/%s/profiling/%s/localhost:%d%s", id, action, b.worker.Port, more)))
	}
	act("dumpjstack", "")
	act("dumpheap", "")
	var started struct{ Dumplink string }
	b.must(json.Unmarshal([]byte(act("start", "/10")), &started))
	// fetch takes a dump both ways: through the UI, and as a user of Storm's does, by the link.
	fetch := func(action, pattern string, files int) string {
		b.awaitLogged("profile request served", action)
		names := b.dumps(pattern)
		if len(names) != files {
			b.Fatalf("after %s the dumps %s are %q", action, pattern, names)
		}
		file := names[files-1]
		content := b.get(b.api("logs/localhost/download?file=" + url.QueryEscape(file)))
		if !strings.Contains(b.get(started.Dumplink), path.Base(file)) || b.get(started.Dumplink+"/"+path.Base(file)) != content {
			b.Errorf("%s does not lead to %s", started.Dumplink, file)
		}
		return content
	}
	if stacks := fetch("JSTACK_DUMP", "jstack-*.txt", 1); !strings.Contains(stacks, k.stacks) {
		b.Errorf("the stacks are %.500s", stacks)
	}
	if heap := fetch("JMAP_DUMP", k.heap, 1); !strings.HasPrefix(heap, k.heapHead) {
		b.Errorf("the heap is %.20q", heap)
	}
	b.awaitLogged("profiler started", "")
	for i, step := range [][2]string{{"dumpprofile", "JPROFILE_DUMP"}, {"stop", "JPROFILE_STOP"}} {
		act(step[0], "")
		if recording := fetch(step[1], k.recording, i+1); !strings.HasPrefix(recording, k.recordingHead) {
			b.Errorf("%s gives %.20q", step[0], recording)
		}
	}
	// Nothing records now. jcmd says so and succeeds.
	act("dumpprofile", "")
	b.awaitLogged("profile request failed", "JPROFILE_DUMP")
	act("restartworker", "")
	b.awaitNewWorker(id)
}

// awaitNewWorker waits for another worker of the topology than the last, and for its first heartbeat.
func (b *bed) awaitNewWorker(id string) {
	b.Helper()
	b.await("a new worker", func() bool {
		all, err := b.site.WorkersOf(id)
		b.must(err)
		if len(all) != 1 || all[0].ID == b.worker.ID {
			return false
		}
		beats, err := all[0].Beats()
		if b.must(err); beats {
			b.worker = all[0]
		}
		return beats
	})
}

// awaitLogged reads the supervisor's log through the UI, until a line about the worker has both words.
func (b *bed) awaitLogged(message, action string) {
	b.Helper()
	b.await(message+" "+action, func() bool {
		var page struct{ Text string }
		b.must(json.Unmarshal([]byte(b.get(b.api("logs/localhost/page?is-daemon=yes&file=supervisor.log&start=0&length=1000000&grep="+b.worker.ID))), &page))
		return slices.ContainsFunc(strings.Split(page.Text, "\n"), func(line string) bool { return strings.Contains(line, message) && strings.Contains(line, action) })
	})
}

func (b *bed) dumps(pattern string) (names []string) {
	var list struct{ Files []struct{ File string } }
	b.must(json.Unmarshal([]byte(b.get(b.api("logs/localhost/dumps?topoId="+b.worker.Topology))), &list))
	for _, f := range list.Files {
		if ok, _ := path.Match(pattern, path.Base(f.File)); ok { // the patterns are right
			names = append(names, f.File)
		}
	}
	return names
}

func (b *bed) api(route string) string {
	return fmt.Sprintf("http://localhost:%d/api/v1/%s", b.site.UIPort, route)
}

func (b *bed) get(address string) string {
	b.Helper()
	r, err := http.NewRequestWithContext(b.Context(), http.MethodGet, address, http.NoBody)
	b.must(err)
	answer, err := http.DefaultClient.Do(r)
	b.must(err)
	text, err := io.ReadAll(answer.Body)
	if b.must(err, answer.Body.Close()); answer.StatusCode != http.StatusOK {
		b.Fatalf("%s: %s %s", address, answer.Status, text)
	}
	return string(text)
}

func (b *bed) await(what string, holds func() bool) {
	b.Helper()
	testbed.Poll{Limit: 2 * time.Minute, Every: 200 * time.Millisecond, Explain: b.site.Daemon(supervisor).Output}.Until(b, what, holds)
}

func (b *bed) must(errs ...error) {
	b.Helper()
	if err := errors.Join(errs...); err != nil {
		b.Fatal(err)
	}
}
