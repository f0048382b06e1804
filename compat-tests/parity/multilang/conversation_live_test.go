// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file plays one conversation to Storm's worker and to the Go worker, and compares what the children receive.

package multilang

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

var seed = flag.Uint64("seed", 1, "seed of the generated conversation")

const (
	children = 4
	// never is a number of seconds that no test reaches.
	never = 3600
)

func TestAChildHearsTheSameFromBothWorkers(t *testing.T) {
	testbed.NeedPython(t)
	cluster := gustcluster.Prepare(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 2, More: []string{
		gustcluster.StormWorkers, "gust.worker.cds.enabled: false",
		"supervisor.worker.shutdown.sleep.secs: 30", // A slow JVM must get to stop its children.
	}})
	testbed.Must(t, cluster.Start(t.Context()))
	talk := generate(t, *seed)
	jar := pack(t, talk)

	got := play(t, cluster, "go", jar, talk.tracked, fields{"test.task.offset": 0})
	// Storm casts the task of a direct emit to a Long, which ends the worker unless the number needs one. It then uses the lower 32 bits.
	want := play(t, cluster, "java", jar, talk.tracked, fields{"test.task.offset": int64(1) << 32, "topology.auto.task.hooks": []string{"RegisterMetric"}})
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("with -seed %d, the children have received (-Storm +gust):\n%s", *seed, diff)
	}
}

// play runs the conversation on one engine, and returns the children's notes by the names of their files.
func play(t *testing.T, cluster *gustcluster.Site, engine string, jar []byte, tracked int, conf fields) map[string][]string {
	t.Helper()
	dir := t.TempDir()
	await := func(what, pattern string, lines int) {
		t.Helper()
		poll := testbed.Poll{Limit: 3 * time.Minute, Every: 100 * time.Millisecond, Explain: func() string { return summary(readNotes(t, dir, "*")) }}
		poll.Until(t, engine+": "+what, func() bool {
			return len(slices.Concat(slices.Collect(maps.Values(readNotes(t, dir, pattern)))...)) >= lines
		})
	}
	maps.Copy(conf, fields{
		"gust.topology.worker.engine": engine, "test.notes": dir, "test.values": json.RawMessage(`[1,-2.5,"ä/",true,[],{"a":"b"}]`),
		"topology.workers": 1, "topology.acker.executors": 1, "topology.max.spout.pending": 10 * tracked,
		"topology.message.timeout.secs": never, "topology.subprocess.timeout.secs": never,
	})
	submit(t, cluster, engine, jar, conf)
	await("the spout to end its part while the relay holds", "*.progress", 2)
	jvms, err := cluster.JavaWorkers()
	testbed.Must(t, err)
	if isJava := len(jvms) > 0; isJava != (engine == "java") {
		t.Fatalf("the engine %s runs with the JVMs %v", engine, jvms)
	}

	testbed.Must(t, cluster.Ask(t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) error {
		return nimbus.KillTopologyWithOpts(ctx, engine, &storm.KillOptions{WaitSecs: new(int32(never))})
	}))
	await("the spout's deactivation", "*.commands", 2)
	testbed.Must(t, os.WriteFile(filepath.Join(dir, "resume"), nil, 0o644))
	await("each ack and fail", "*.answers", tracked)
	await("a next or a heartbeat for each child", "*.polls", children)

	testbed.Must(t, cluster.KillTopology(t.Context(), engine))
	await("the end of each child", "*.end", children)
	return readNotes(t, dir, "*.*")
}

// readNotes returns the whole lines of the files that match a pattern. Acks and fails are sorted, because trees end in any order.
func readNotes(t *testing.T, dir, pattern string) map[string][]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	testbed.Must(t, err)
	notes := map[string][]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		testbed.Must(t, err)
		lines := strings.Split(string(text), "\n")
		lines = lines[:len(lines)-1]
		if filepath.Ext(path) == ".answers" {
			slices.Sort(lines)
		}
		notes[filepath.Base(path)] = lines
	}
	return notes
}

func summary(notes map[string][]string) string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(notes)) {
		lines := notes[name]
		fmt.Fprintf(&text, "%s has %d lines, and ends with %.200s\n", name, len(lines), lines[max(len(lines)-1, 0):])
	}
	return text.String()
}

// pack returns a JAR with the player, the conversation and the hook for Storm's worker.
func pack(t *testing.T, talk conversation) []byte {
	t.Helper()
	dir := t.TempDir()
	libraries := filepath.Join(testbed.Need(t, testbed.Home), "lib-worker", "*")
	javac := exec.CommandContext(t.Context(), "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", libraries, "-d", dir, "java/RegisterMetric.java")
	testbed.Input("java")
	if out, err := javac.CombinedOutput(); err != nil {
		t.Fatalf("compile the hook: %v\n%s", err, out)
	}
	text, err := json.Marshal(talk)
	resources := filepath.Join(dir, "resources")
	testbed.Must(t, err, os.CopyFS(resources, os.DirFS("testdata")), os.WriteFile(filepath.Join(resources, "conversation.json"), text, 0o644))
	var jar bytes.Buffer
	archive := zip.NewWriter(&jar)
	testbed.Must(t, archive.AddFS(os.DirFS(dir)), archive.Close())
	return jar.Bytes()
}

func submit(t *testing.T, cluster *gustcluster.Site, name string, jar []byte, conf fields) {
	t.Helper()
	text, err := json.Marshal(conf)
	testbed.Must(t, err)
	player := &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "python3", Script: "player.py"}}
	code := &storm.StormTopology{
		Spouts: map[string]*storm.SpoutSpec{"source": {SpoutObject: player, Common: declare(1, "")}},
		Bolts: map[string]*storm.Bolt{
			"relay": {BoltObject: player, Common: declare(1, "source")},
			"sink":  {BoltObject: player, Common: declare(2, "relay")},
		},
		StateSpouts: map[string]*storm.StateSpoutSpec{},
	}
	testbed.Must(t, cluster.Ask(t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) error {
		location, err := gustcluster.UploadFrom(ctx, nimbus, bytes.NewReader(jar))
		if err != nil {
			return err
		}
		return nimbus.SubmitTopology(ctx, name, location, string(text), code)
	}))
}

// declare returns a component that reads all streams of another but unheard. Its groupings leave nothing to chance.
func declare(tasks int32, from string) *storm.ComponentCommon {
	common := &storm.ComponentCommon{
		ParallelismHint: &tasks,
		Inputs:          map[*storm.GlobalStreamId]*storm.Grouping{},
		Streams: map[string]*storm.StreamInfo{
			"default": {OutputFields: []string{"a", "b"}},
			"empty":   {OutputFields: []string{}},
			"direct":  {OutputFields: []string{"a"}, Direct: true},
			"unheard": {OutputFields: []string{"a"}},
		},
	}
	if from == "" {
		return common
	}
	for stream, grouping := range map[string]*storm.Grouping{
		"default": {All: storm.NewNullStruct()}, "empty": {All: storm.NewNullStruct()}, "direct": {Direct: storm.NewNullStruct()},
	} {
		common.Inputs[&storm.GlobalStreamId{ComponentId: from, StreamId: stream}] = grouping
	}
	return common
}
