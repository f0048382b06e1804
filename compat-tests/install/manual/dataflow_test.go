// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the pages about dataflows. It needs no Debian root: the commands run on this machine, and Go takes gust from the
// working tree. Kafka is a real broker, but its own command-line tools are replaced by a client.

package manual

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
	"github.com/gust-stream/gust/thrift/monitor"
)

// workspace is a developer's directory, with gust and storm on the path.
type workspace struct {
	t   *testing.T
	dir string
	env []string
}

// newWorkspace runs the commands that create the project "views", and adds the files which the pages show.
func newWorkspace(t *testing.T, create string, pages ...string) *workspace {
	t.Helper()
	root, err := testbed.Root()
	testbed.Must(t, err)
	binary := testbed.Gust(t)
	bin := t.TempDir()
	testbed.Must(t, os.Symlink(binary, filepath.Join(bin, "gust")))
	testbed.Must(t, os.Symlink(binary, filepath.Join(bin, "storm")))
	w := &workspace{t: t, dir: t.TempDir(), env: []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "GUST_SOURCE=" + root, "GOFLAGS=-trimpath"}}
	w.run(create)
	w.dir = filepath.Join(w.dir, "views")
	for _, page := range pages {
		for _, file := range regexp.MustCompile("(?s)`([a-z_/]+\\.(?:go|csv))`:\n```[a-z]+\n(.*?)```\n").FindAllSubmatch(checkout(t, page), -1) {
			w.write(string(file[1]), string(file[2]))
		}
	}
	return w
}

func (w *workspace) write(name, text string) {
	w.t.Helper()
	testbed.Must(w.t, os.MkdirAll(filepath.Dir(filepath.Join(w.dir, name)), 0o755))
	testbed.Must(w.t, os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o600))
}

func (w *workspace) run(commands string) string {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), longestCommand)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-ec", commands)
	cmd.Dir, cmd.Env = w.dir, append(os.Environ(), w.env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		w.t.Fatalf("%s: %v\n%s", commands, err, out)
	}
	return string(out)
}

// await repeats a query until its answer matches, and returns that answer.
func (w *workspace) await(pattern string, ask func() string) (last string) {
	w.t.Helper()
	want := regexp.MustCompile(pattern)
	testbed.Poll{Limit: patience, Every: 250 * time.Millisecond, Explain: func() string { return last }}.Until(w.t, pattern, func() bool {
		last = ask()
		return want.MatchString(last)
	})
	return last
}

func (w *workspace) get(port int, path string) string {
	w.t.Helper()
	request, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, fmt.Sprintf("http://localhost:%d/%s", port, path), http.NoBody)
	testbed.Must(w.t, err)
	answer, err := http.DefaultClient.Do(request)
	testbed.Must(w.t, err)
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	testbed.Must(w.t, err)
	return string(text)
}

func TestDataflowTutorial(t *testing.T) {
	kafkatest.Need(t)
	gustcluster.Need(t, testbed.JVMBudget)
	p := readPage(t, "docs/develop/dataflow.md")
	w, text := newWorkspace(t, p.take("gust new"), p.name), string(checkout(t, p.name))
	shown := regexp.MustCompile(`(?m)^\{"operator".*\n`).FindAllString(text, -1)
	if out := w.run(p.take("--run")); len(shown) != 3 || !strings.HasSuffix(out, "\n"+strings.Join(shown, "")) {
		t.Fatalf("the page shows %q, but the output is:\n%s", shown, out)
	}
	expect(t, w.run(p.take("go test")), `(?m)^ok\s+example.com/views`)
	program := string(read(t, filepath.Join(w.dir, "stream/main.go")))
	if lines := strings.Count(program, "\n"); lines >= 40 {
		t.Errorf("the job for Kafka has %d lines", lines)
	}

	ctx := t.Context()
	broker, err := kafkatest.Start(ctx, kafkatest.Options{Dir: t.TempDir()})
	testbed.Must(t, err)
	t.Cleanup(broker.Close)
	s := gustcluster.Prepare(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 2, More: []string{"executor.metrics.frequency.secs: 1"}})
	testbed.Must(t, s.Start(ctx))
	w.env = append(w.env, "BROKERS="+broker.Plain, "STORM_CONF_DIR="+filepath.Join(s.Dir, "conf"))
	p.leaveOut("kafka-topics.sh", "the test's client creates the topics")
	for _, topic := range []string{"ads", "counts", "late"} {
		testbed.Must(t, broker.CreateTopic(ctx, topic, 1))
	}
	topic := func(name string) func() string {
		return func() (values string) {
			records, err := broker.ReadCommitted(ctx, name)
			testbed.Must(t, err)
			for _, r := range records {
				values += string(r.Value) + "\n"
			}
			return values
		}
	}

	w.run(p.take("gust submit"))
	testbed.Must(t, broker.Produce(ctx, "ads", 0, regexp.MustCompile(`(?m)^\{.*`).FindAllString(p.take("kafka-console-producer.sh"), -1)...))
	w.await(`^.*12:00:10Z","value":2}\n$`, topic("counts"))
	show := p.take("gust topology")
	t.Log(w.await(`(?s)dataflow: running, checkpoint \d+ committed.*held by ads-0 of ads.*ads-0 [^\n]* 0 +holds event time back`, func() string { return w.run(show) }))
	w.expectDataflowShown(s)

	added := regexp.MustCompile("(?s)before `program.Main`:\n\n```go\n(.*?)```").FindStringSubmatch(text)[1]
	w.write("stream/main.go", strings.Replace(program, "\tprogram.Main", added+"\tprogram.Main", 1))
	w.run(p.take("storm kill"))
	const view = `{"time":"2026-01-01T12:00:%02dZ","type":"view","campaign":"shoes"}`
	testbed.Must(t, broker.Produce(ctx, "ads", 0, fmt.Sprintf(view, 5), fmt.Sprintf(view, 14), fmt.Sprintf(view, 22)))
	w.await(`^.*12:00:10Z","value":2}\n.*12:00:20Z","value":2}\n$`, topic("counts"))
	w.await(`^.*12:00:05Z.*\n$`, topic("late"))
	w.await(`gust_dataflow_late_records_total{component="ads",topology="views"} 1\n`, func() string { return w.get(s.MetricsPort, "metrics") })
}

// expectDataflowShown checks the commands, the REST API and the metrics for the tutorial's job, which has two workers.
func (w *workspace) expectDataflowShown(s *gustcluster.Site) {
	t := w.t
	t.Helper()
	var f monitor.Flow
	testbed.Must(t, json.Unmarshal([]byte(w.await(`(?s)"reporting": 4,.*"reporting": 32,`, func() string { return w.run("gust topology views --json") })), &f))
	if f.Workers != 2 || slices.ContainsFunc(f.Problems, func(p monitor.Problem) bool { return p.Severity != monitor.Notice }) {
		t.Errorf("%d workers, and the problems %+v", f.Workers, f.Problems)
	}
	expect(t, w.run("gust topology views --lag"), `^SOURCE .*\nads +ads-0 `)
	w.await(`"held_by":{"source":"ads","id":"ads-0"}`, func() string { return w.get(s.UIPort, "api/v1/topology/"+f.ID+"/flow") })
	metrics := w.await(`gust_dataflow_received_records_total{component="ads",topology="views"} 3\n`, func() string { return w.get(s.MetricsPort, "metrics") })
	for _, row := range regexp.MustCompile("(?m)^\\| `(gust_dataflow_\\w+)` \\| (.*?) \\|").FindAllStringSubmatch(string(checkout(t, "docs/reference/metrics.md")), -1) {
		if strings.HasPrefix(row[1], "gust_dataflow_edge_") || row[1] == "gust_dataflow_holding_site" { // Only a job over several sites has these.
			continue
		}
		labels := slices.Sorted(strings.SplitSeq(row[2], ", "))
		expect(t, metrics, "\n"+row[1]+`{`+strings.Join(labels, `="[^"]+",`)+`="[^"]+"} `)
	}
	w.write("metrics.txt", strings.Join(regexp.MustCompile(`(?m)^.*gust_dataflow_.*\n`).FindAllString(metrics, -1), ""))
	w.run(`PATH="$PATH:$GUST_SOURCE/build" promtool check metrics <metrics.txt`) // scripts/setup may have put it there
}

func TestDataflowGuides(t *testing.T) {
	w := newWorkspace(t, "gust new dataflow views; rm views/*.go", "docs/develop/dataflow-operators.md", "docs/develop/dataflow-connectors.md")
	w.write("guides_test.go", string(checkout(t, "compat-tests/install/manual/testdata/guides_test.go.txt")))
	expect(t, w.run("go test"), `(?m)^ok\s+example.com/views`)
}
