// SPDX-License-Identifier: Apache-2.0

package files

// This file runs the connectors in dataflows.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/program"
)

func TestCopyIsExactAcrossKills(t *testing.T) {
	in, out := t.TempDir(), t.TempDir()
	var want []string
	for file := range 2 * maxReading {
		var text strings.Builder
		for line := range 3000 {
			want = append(want, fmt.Sprint(file, "/", line))
			fmt.Fprintln(&text, want[len(want)-1])
		}
		save(t, fmt.Sprint(in, "/", file), []string{text.String(), zipped(text.String())}[file%2])
	}
	state := new(engine.Memory)
	for _, killAt := range []int64{3000, 6000, 0} {
		df := jobtest.New("copy")
		df.CheckpointInterval = time.Millisecond
		var seen atomic.Int64
		lines := dataflow.Filter(dataflow.From(df, "in", Lines(in, dataflow.Text()), dataflow.Tasks(1)), func(string) bool {
			if seen.Add(1) == killAt {
				panic("killed")
			}
			return true
		})
		dataflow.To(lines, "out", Sink(out, dataflow.Text()))
		if err := jobtest.Start(t, df, state, false).Wait(); (err == nil) != (killAt == 0) {
			t.Fatalf("with a panic at record %d: %v", killAt, err)
		}
	}
	got, _ := visible(t, out)
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		t.Errorf("got %d lines, which are not the %d of the input", len(got), len(want))
	}
}

func TestBadRecordIsNamedByFileAndLine(t *testing.T) {
	path := save(t, filepath.Join(t.TempDir(), "orders.jsonl"), ordersJSON+"\n{oops\n")
	df := jobtest.New("bad")
	in := dataflow.From(df, "in", JSONLines[order](path))
	good, bad := jobtest.Collect(in, "good"), jobtest.Collect(dataflow.Rejected(in), "bad")
	testbed.Must(t, jobtest.Start(t, df, nil, false).Wait())
	if got := bad.Values(); !slices.Equal(good.Values(), orders) || len(got) != 1 || got[0].Split != path || got[0].Offset != 5 {
		t.Errorf("got %v and %v", good.Values(), got)
	}
}

func TestWatch(t *testing.T) {
	dir := t.TempDir()
	df := jobtest.New("watch")
	got := jobtest.Collect(dataflow.From(df, "in", Lines(dir, dataflow.Text(), Watch(10*time.Millisecond))), "out")
	job := jobtest.Start(t, df, nil, false)
	for i, name := range []string{"a", "b"} {
		testbed.Must(t, os.Rename(save(t, filepath.Join(dir, name+".tmp"), name), filepath.Join(dir, name)))
		job.Await("the file "+name, func() bool { return len(got.Values()) > i })
	}
	testbed.Must(t, os.Rename(save(t, filepath.Join(dir, "a.tmp"), "a\nmore"), filepath.Join(dir, "a")))
	job.Await("the added line", func() bool { return slices.Contains(got.Values(), "more") })
	testbed.Must(t, os.Rename(save(t, filepath.Join(dir, "a.tmp"), "a\nedited"), filepath.Join(dir, "a")))
	if err := job.Wait(); !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), "/a has changed") || len(got.Values()) != 3 {
		t.Errorf("got %v and %v", got.Values(), err)
	}
}

func TestEditingAFinishedFileHaltsTheNextRun(t *testing.T) {
	for _, options := range [][]SourceOption{nil, {Watch(10 * time.Millisecond)}} {
		path := save(t, filepath.Join(t.TempDir(), "in"), "a\nb\n")
		state := new(engine.Memory)
		start := func() *jobtest.Job {
			df := jobtest.New("copy")
			dataflow.Discard(dataflow.From(df, "in", Lines(path, dataflow.Text(), options...), dataflow.Tasks(1)))
			return jobtest.Start(t, df, state, false)
		}
		job := start()
		if options != nil {
			job.Await("the end of the file", func() bool {
				stats := job.Stats()
				return stats.Phase == "running" && len(stats.Tasks[0].Splits) == 1 && stats.Tasks[0].Splits[0].Ended
			})
			job.Stop()
		}
		testbed.Must(t, job.Wait())
		save(t, path, "a\nc\nd\n")
		if err := start().Wait(); !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), "it had 4 bytes, and now has 6") {
			t.Errorf("with %d options, the run ended with %v", len(options), err)
		}
	}
}

func TestARecordWithoutItsTimeIsRejected(t *testing.T) {
	const good = `{"time": "2026-01-01T12:00:00Z"}`
	lines := []string{`{"time": null, "timestamp": "2026-01-01T12:00:00Z"}`, good, `{"time": null}`, good, `{}`}
	path := save(t, filepath.Join(t.TempDir(), "in"), strings.Join(lines, "\n"))
	df := jobtest.New("times")
	in := dataflow.From(df, "in", JSONLines[stamped](path), dataflow.EventTime(func(s stamped) time.Time { return s.Time }, 0))
	kept, bad := jobtest.Collect(in, "good"), jobtest.Collect(dataflow.Rejected(in), "bad")
	testbed.Must(t, jobtest.Start(t, df, nil, false).Wait())
	if len(kept.Values()) != 2 || len(bad.Values()) != 3 {
		t.Fatalf("got %v and %v", kept.Values(), bad.Values())
	}
	for i, r := range bad.Values() {
		if r.Offset != int64(2*i+1) || string(r.Data) != lines[2*i] || !strings.Contains(r.Reason, "no event time") {
			t.Errorf("the bad record %d is %+v", i, r)
		}
	}
}

func TestAnErrorNamesItsSinkAndActionOnce(t *testing.T) {
	df, file := jobtest.New("copy"), save(t, filepath.Join(t.TempDir(), "file"), "")
	dataflow.To(dataflow.From(df, "in", dataflow.Slice([]string{"a"})), "out", Sink(file, dataflow.Text()), dataflow.Tasks(1))
	if err := jobtest.Start(t, df, nil, false).Wait(); !strings.HasPrefix(fmt.Sprint(err), `task 0: sink "out": open: create the output directory: `) {
		t.Errorf("got %v", err)
	}
}

func TestRelativePathsRunOnlyLocally(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	job := func(dir string) *dataflow.Dataflow {
		df := jobtest.New("copy")
		lines := dataflow.From(df, "in", Lines(save(t, filepath.Join(dir, "in.txt"), "a"), dataflow.Text()), dataflow.Tasks(1))
		dataflow.To(lines, "out", Sink(filepath.Join(dir, "copies"), dataflow.Text()))
		return df
	}
	_, err := program.Describe(job("").Topology())
	for _, want := range []string{`operator "in": the path "in.txt" is relative`, `operator "out": the path "copies" is relative`} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error lacks %s: %v", want, err)
		}
	}
	_, err = program.Describe(job(dir).Topology())
	testbed.Must(t, err)
	_, err = program.Run(t.Context(), job("").Topology(), 0, nil)
	testbed.Must(t, err)
}
