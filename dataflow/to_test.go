// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file tests the order in which a sink is called, and the batches that lead to it.

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/ambient"
	"github.com/gust-stream/gust/dataflow/internal/codec"
)

func TestATransactionalSinkFollowsTheCheckpoints(t *testing.T) {
	source, sink := newFakeSource("a"), &fakeSink{info: SinkInfo{Transactional: true}}
	df := New("job")
	To(From(df, "in", source), "out", sink)
	r := newRig(t, df)
	write := func(v int) { source.add("a", v); r.step(nil) }

	write(1)
	r.checkpoint(1)
	write(2)
	r.snapshot(2, false) // The checkpoint is dropped.
	r.must(r.restart())
	r.step(nil)
	r.snapshot(2, true) // The crash comes before the commit.
	r.must(r.restart())
	r.checkpoint(3) // The transaction is empty.
	r.must(r.restart())
	rigEqual(t, sink.calls, []string{"open ", "flush", "commit [1]", "flush", "open [1]", "flush", "open [2]", "open "})
}

func TestTheJobIDFollowsTheCheckpoints(t *testing.T) {
	t.Parallel()
	run := func(stateDir string) string {
		df, sink := New("job"), &fakeSink{info: SinkInfo{Transactional: true, Tasks: 1}}
		To(From(df, "in", Slice([]int64{1}), Tasks(1)), "out", sink)
		if err := df.Run(t.Context(), RunOptions{StateDir: stateDir}); err != nil {
			t.Fatal(err)
		}
		return sink.jobID
	}
	dir, moved := filepath.Join(t.TempDir(), "state"), filepath.Join(t.TempDir(), "state")
	first := run(dir)
	if err := os.Rename(dir, moved); err != nil {
		t.Fatal(err)
	}
	if got := run(moved); got != first {
		t.Errorf("the job %q has continued as %q", first, got)
	}
	clone := t.TempDir()
	rigEqual(t, os.CopyFS(clone, os.DirFS(moved)), nil)
	if got := run(clone); got == first {
		t.Errorf("a copy has kept the ID %q", got)
	}
	if got := run(dir); got != first {
		t.Errorf("a job without a checkpoint has the ID %q, and cannot abort the transactions of %q", got, first)
	}
	if got := run(t.TempDir()); got == first {
		t.Errorf("two jobs have the ID %q", got)
	}
}

func TestIdentities(t *testing.T) {
	for name, c := range map[string]struct {
		saved           identity
		home, load, job string
		restored        bool
	}{
		"a new sink":            {identity{}, "here", "1", "new", false},
		"an upgrade":            {identity{"old", "here", "1"}, "here", "1", "old", false},
		"a restore":             {identity{"old", "here", "1"}, "here", "2", "old", true},
		"a copy":                {identity{"old", "there", ""}, "here", "1", "new", true},
		"an upgrade from 0.2.0": {identity{job: "old"}, "here", "", "old", false},
		"an export of 0.2.0":    {identity{job: "old"}, "here", "1", "new", true},
		"a Nimbus of 0.2.0":     {identity{"old", "here", "1"}, "", "", "old", false},
	} {
		w := ambient.Worker{Origin: "new", Home: c.home, Load: c.load}
		next, restored := c.saved.at(w)
		if again, twice := next.at(w); next.job != c.job || restored != c.restored || again != next || twice {
			t.Errorf("%s: got %v and %v, and then %v and %v", name, next, restored, again, twice)
		}
	}
}

func TestASinkThatWritesAtOnceIsFlushedWhenIdle(t *testing.T) {
	sink := &fakeSink{}
	df := New("job")
	To(From(df, "in", Slice([]int64{1})), "out", sink)
	r := newRig(t, df)
	r.step(nil)
	rigEqual(t, sink.calls, []string{"open ", "flush"})
	r.checkpoint(1)
	rigEqual(t, sink.calls, []string{"open ", "flush"})
}

func TestRecordsOfAnySizeReachASink(t *testing.T) {
	want := append(make([]string, 10_000), strings.Repeat("x", 3*forwardBytes), "y")
	df := New("job")
	s := From(df, "in", Slice(want))
	got, empty := rigCollect(s, "out"), rigCollect(Map(s, func(string) struct{} { return struct{}{} }), "empty")
	newRig(t, df).step(nil)
	rigEqual(t, strings.Join(*got, ","), strings.Join(want, ","))
	rigEqual(t, len(*empty), len(want))
}

func FuzzForwardBatch(f *testing.F) {
	c, err := codec.For[string]()
	if err != nil {
		f.Fatal(err)
	}
	forward := &forwarding[string]{codec: c}
	for _, seed := range []string{"", "\x01\x02\x01a", "\x01\x02\x05a", "\x80\x80\x80\x80\x08"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if batch, err := forward.decode(data); err == nil && batch.Len() > len(data) {
			t.Fatalf("%d records in %d bytes", batch.Len(), len(data))
		}
	})
}
