// SPDX-License-Identifier: Apache-2.0

// This file compares what a shell component sees on a Java worker and on a Go worker.

package goworker

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// sight is what testdata/observer.py reports.
type sight struct {
	Conf, Context map[string]any
	Environment   map[string]string
	Directory     string
	// TimedOutAfter is the time in seconds from the emit of a tuple that nobody acks to its fail.
	TimedOutAfter float64
	Slots         int32
}

func TestAComponentSeesTheSameOnBothEngines(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	s := gustcluster.Prepare(t, gustcluster.Options{
		Dir: dir, Supervisors: map[string]string{"one": "localhost"}, Slots: 2, More: quick(),
		MoreOf: map[string][]string{"one": {"machine.scratch: /mnt/fast", "machine.or.topology: machine", "topology.subprocess.timeout.secs: 77"}},
	})
	testbed.Must(t, os.WriteFile(filepath.Join(dir, "confs", "one", "storm-cluster-auth.yaml"), []byte("daemons.only: true\n"), 0o600))
	r := &rig{t: t, dir: dir, port: s.NimbusPort, out: t.TempDir()}
	t.Cleanup(func() { r.end(s.Stop) })
	testbed.Must(t, s.Start(t.Context()))

	onJava, onGo := r.observe(s, "java"), r.observe(s, "auto")
	if onGo.Conf["gust.topology.engines"] == nil || onJava.Conf["gust.topology.engines"] != nil {
		t.Fatal("the two runs were not on the two engines")
	}
	if onJava.Conf["machine.scratch"] != "/mnt/fast" || onJava.Environment["GREETING"] != "hello" || onJava.Slots != 1 {
		t.Errorf("the reference lacks what is to be compared: %+v", onJava)
	}
	for _, seen := range []*sight{&onJava, &onGo} {
		// The component's own timeout of 600 s counts on neither engine, and the topology's 2 s count on both.
		if seen.TimedOutAfter < 2 {
			t.Errorf("a tuple timed out after %.1f s on engine %v", seen.TimedOutAfter, seen.Conf["gust.topology.worker.engine"])
		}
		seen.TimedOutAfter = 0
		delete(seen.Conf, "gust.topology.engines")
		delete(seen.Conf, "gust.topology.worker.engine")
		delete(seen.Environment, "GUST_WORKER_ID")
		delete(seen.Environment, "GUST_MULTILANG_CHILD")
		delete(seen.Environment, "GUST_MULTILANG_BATCHES")
	}
	// Only a Java worker has the fast path, and the hook with which gust's launcher serves taps.
	delete(onJava.Conf, "gust.worker.java.fast")
	delete(onJava.Conf, "topology.auto.task.hooks")
	if diff := cmp.Diff(onJava, onGo); diff != "" {
		t.Errorf("(-Java +Go):\n%s", diff)
	}
}

// observe runs the observer on an engine, and returns what it saw with the topology's id taken out.
func (r *rig) observe(s *gustcluster.Site, engine string) (seen sight) {
	r.t.Helper()
	code := wordCount()
	delete(code.Bolts, "count")
	observer := &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "python3", Script: "observer.py"}}
	code.Spouts["sentences"].SpoutObject, code.Bolts["split"].BoltObject = observer, observer
	code.Spouts["sentences"].Common.JSONConf = new(`{"own.key": 1.5, "topology.max.spout.pending": 7, "topology.message.timeout.secs": 600}`)
	id := r.submitWith(code, map[string]any{
		"gust.topology.worker.engine": engine, "topology.workers": 1, "topology.message.timeout.secs": 2, "machine.or.topology": "topology",
		"topology.environment": map[string]string{"GREETING": "hello"},
	}, map[string]string{"observer.py": "testdata/observer.py"})
	r.await("the report of the spout", func() bool { return r.notes(id) != "" })
	testbed.Must(r.t, json.Unmarshal([]byte(strings.ReplaceAll(r.notes(id), id, "ID")), &seen))
	seen.Slots = r.summary().NumWorkers
	testbed.Must(r.t, s.KillTopology(r.t.Context(), name))
	testbed.Must(r.t, testbed.Await(r.t.Context(), "the name to be free", 50*time.Millisecond, func() (free bool, err error) {
		err = r.ask(func(ctx context.Context, n *leader.Nimbus) (err error) {
			free, err = n.IsTopologyNameAllowed(ctx, name)
			return err
		})
		return free, err
	}))
	return seen
}
