// SPDX-License-Identifier: Apache-2.0

package files

// This file rotates logs in the ways of logrotate, while a job runs and while it is stopped.

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

// apart is a source whose four tasks share nothing, like those of four workers.
type apart[T any] [4]dataflow.Source[T]

func newApart(path string, options ...SourceOption) (a apart[string]) {
	for i := range a {
		a[i] = Lines(path, dataflow.Text(), options...)
	}
	return a
}

func (a apart[T]) Describe() (dataflow.SourceInfo, error) { return a[0].Describe() }

func (a apart[T]) Open(ctx context.Context, task dataflow.Task) (dataflow.Reader[T], error) {
	return a[task.Index].Open(ctx, task)
}

func (a apart[T]) Splits(ctx context.Context) (all []dataflow.Split, _ error) {
	for i, s := range a {
		splits, err := s.Splits(ctx)
		if err != nil {
			return nil, err
		}
		for _, split := range splits {
			if split.Number%4 == uint64(i) {
				all = append(all, split)
			}
		}
	}
	return all, nil
}

// rotating writes numbered lines to app.log.
type rotating struct {
	t           *testing.T
	dir         string
	lines       []string
	generations int
}

func (l *rotating) name(generation int) string {
	return strings.TrimSuffix(fmt.Sprint(l.dir, "/app.log.", generation), ".0")
}

// write appends lines of eight bytes. A reader can see a part of a write that ends with a page, and such a part then has whole lines.
func (l *rotating) write(count int) {
	var text []byte
	for range count {
		l.lines = append(l.lines, fmt.Sprintf("%07d", len(l.lines)))
		text = append(text, l.lines[len(l.lines)-1]+"\n"...)
	}
	file, err := os.OpenFile(l.name(0), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	testbed.Must(l.t, err)
	_, err = file.Write(text)
	testbed.Must(l.t, err, file.Close())
}

// rotate compresses from the second generation on, as with delaycompress.
func (l *rotating) rotate(truncate bool) {
	for i := l.generations; i > 1; i-- {
		testbed.Must(l.t, os.Rename(l.name(i)+".gz", l.name(i+1)+".gz"))
	}
	if l.generations > 0 {
		text, err := os.ReadFile(l.name(1))
		info, statErr := os.Stat(l.name(1))
		testbed.Must(l.t, err, statErr, os.Chtimes(save(l.t, l.dir+"/.gz", zipped(string(text))), info.ModTime(), info.ModTime()))
		testbed.Must(l.t, os.Remove(l.name(1)), os.Rename(l.dir+"/.gz", l.name(2)+".gz"))
	}
	l.generations++
	if truncate {
		text, err := os.ReadFile(l.name(0))
		testbed.Must(l.t, err, os.Rename(save(l.t, l.dir+"/.copy", string(text)), l.name(1)+".tmp"), os.Truncate(l.name(0), 0), os.Rename(l.name(1)+".tmp", l.name(1)))
	} else {
		testbed.Must(l.t, os.Rename(l.name(0), l.name(1)))
	}
	l.write(0)
}

func (l *rotating) act(random *rand.Rand, lines int) {
	for range 1 + random.IntN(3) {
		l.write(random.IntN(lines))
		if random.IntN(2) == 0 {
			l.rotate(random.IntN(2) == 0)
		}
	}
}

func TestLogsThatRotateBetweenRuns(t *testing.T) {
	for seed := range uint64(5) {
		log := &rotating{t: t, dir: t.TempDir()}
		state := new(engine.Memory)
		random := rand.New(rand.NewPCG(seed, 1))
		for range 8 {
			before := len(log.lines)
			log.act(random, 4)
			df := jobtest.New("copy")
			out := jobtest.Collect(dataflow.From(df, "in", newApart(log.dir)), "out")
			testbed.Must(t, jobtest.Start(t, df, state, false).Wait())
			if got := slices.Sorted(slices.Values(out.Values())); !slices.Equal(got, log.lines[before:]) {
				t.Fatalf("seed %d: got %v, want %v", seed, got, log.lines[before:])
			}
		}
	}
}

func TestLogsThatRotateWhileTheJobRunsAndIsKilled(t *testing.T) {
	testbed.Long(t)
	log := &rotating{t: t, dir: t.TempDir()}
	state := new(engine.Memory)
	random := rand.New(rand.NewPCG(7, 1))
	output := t.TempDir()
	written := func() (lines []string) {
		paths, err := filepath.Glob(output + "/part-*")
		for _, path := range paths {
			text, err := os.ReadFile(path)
			testbed.Must(t, err)
			lines = append(lines, strings.Fields(string(text))...)
		}
		testbed.Must(t, err)
		slices.Sort(lines)
		return lines
	}
	for round := range 8 {
		df := jobtest.New("copy")
		dataflow.To(dataflow.From(df, "in", newApart(log.dir, Watch(5*time.Millisecond))), "out", Sink(output, dataflow.Text()))
		job := jobtest.Start(t, df, state, true)
		for range 3 {
			before := len(written())
			log.act(random, 6000)
			log.write(1)
			job.Await("more lines", func() bool { return len(written()) > before || job.Stats().Phase == "halted" })
		}
		if round == 7 {
			job.Await("all lines", func() bool { return len(written()) >= len(log.lines) || job.Stats().Phase == "halted" })
		}
		if stats := job.Stats(); stats.Phase == "halted" {
			t.Fatal(stats.Reason)
		}
		job.Kill()
		log.act(random, 1)
	}
	if got := written(); !slices.Equal(got, log.lines) {
		t.Errorf("got %d lines, of which %d differ, want %d", len(got), len(slices.Compact(slices.Clone(got))), len(log.lines))
	}
}

// The pattern names only the current log, and the split has only a path, as in the checkpoints of earlier releases.
func TestAFileThatWasBegunIsFoundAfterARotation(t *testing.T) {
	for _, rotations := range [][]bool{{false}, {true}, {false, false}, {true, false, true}} {
		log := &rotating{t: t, dir: t.TempDir()}
		out := &batches[string]{room: 1}
		log.write(3)
		at, err := step(t, Lines(log.name(0), dataflow.Text()), log.name(0), nil, 1, out)
		testbed.Must(t, err)
		for _, truncate := range rotations {
			log.write(1)
			log.rotate(truncate)
		}
		log.write(4)
		_, err = step(t, Lines(log.name(0), dataflow.Text()), log.name(0), at, -1, out)
		if err != nil || !slices.Equal(out.values, log.lines[:4]) || !slices.Equal(out.lines, []int64{1, 2, 3, 4}) {
			t.Errorf("%v: got %v in the lines %v, and %v", rotations, out.values, out.lines, err)
		}
	}
}

func TestALineThatIsBeingWrittenIsLeftForLater(t *testing.T) {
	path := save(t, t.TempDir()+"/app.log", "a\nb")
	out := &batches[string]{room: 1}
	s := Lines(path, dataflow.Text(), Watch(time.Nanosecond))
	r, err := s.Open(t.Context(), dataflow.Task{Wake: func() {}, Log: zap.NewNop()})
	testbed.Must(t, err)
	for _, contents := range []string{"a\nbc\n", ""} {
		splits, err := s.Splits(t.Context())
		testbed.Must(t, err)
		split, err := r.Assign(splits[0], nil)
		testbed.Must(t, err)
		f, _ := split.(*fileReader[string])
		testbed.Must(t, f.read(out))
		if contents != "" {
			save(t, path, contents)
		}
		testbed.Must(t, f.read(out))
	}
	testbed.Must(t, r.Close())
	if !slices.Equal(out.values, []string{"a", "bc"}) {
		t.Errorf("got %q", out.values)
	}
}

func TestWithoutWatchAFileIsReadAsItIsAtItsTurn(t *testing.T) {
	for _, listed := range []string{"", "a\n"} {
		path := save(t, t.TempDir()+"/app.log", listed)
		out := &batches[string]{room: 10}
		s := Lines(path, dataflow.Text())
		r, err := s.Open(t.Context(), dataflow.Task{Wake: func() {}, Log: zap.NewNop()})
		testbed.Must(t, err)
		splits, err := s.Splits(t.Context())
		testbed.Must(t, err)
		split, err := r.Assign(splits[0], nil)
		testbed.Must(t, err)
		save(t, path, "a\nb")
		f, _ := split.(*fileReader[string])
		testbed.Must(t, f.read(out))
		testbed.Must(t, r.Close())
		if !slices.Equal(out.values, []string{"a", "b"}) {
			t.Errorf("listed with %q: got %q", listed, out.values)
		}
	}
}

// byPath hides the method by which a source learns that it is new, so its state is that of release 0.3.0.
type byPath struct{ dataflow.Source[string] }

func (s byPath) Open(ctx context.Context, task dataflow.Task) (dataflow.Reader[string], error) {
	r, err := s.Source.Open(ctx, task)
	return struct{ dataflow.Reader[string] }{r}, err
}

func TestASourceOfAnEarlierReleaseReadsNothingAgain(t *testing.T) {
	dir := t.TempDir()
	state := new(engine.Memory)
	run := func(s dataflow.Source[string], want int) {
		t.Helper()
		df := jobtest.New("copy")
		out := jobtest.Collect(dataflow.From(df, "in", s), "out")
		if err := jobtest.Start(t, df, state, false).Wait(); err != nil || len(out.Values()) != want {
			t.Fatalf("got %v and %v, want %d lines", out.Values(), err, want)
		}
	}
	log := &rotating{t: t, dir: dir}
	log.write(2)
	for i := range 10 {
		save(t, fmt.Sprint(dir, "/", i), strconv.Itoa(i))
	}
	run(byPath{Lines(dir, dataflow.Text())}, 12)
	run(newApart(dir), 0)
	for i := range 4 {
		log.write(1)
		log.rotate(i%2 == 0)
		log.write(1)
		run(Lines(dir, dataflow.Text()), 2)
	}
}

// Each of 100 files has a day. Without a look at each, no window could fire until the last had been begun.
func TestABackFillFromManyFilesFiresWindowsEarly(t *testing.T) {
	const days = 100
	const perDay = 1500
	dir := t.TempDir()
	for day := range days {
		var text []byte
		for i := range perDay {
			text = append(strconv.AppendInt(text, int64(day*86400+i*50), 10), '\n')
		}
		save(t, fmt.Sprintf("%s/%03d", dir, day), string(text))
	}
	var read atomic.Int64
	var fired atomic.Bool
	ctx, cancel := context.WithTimeout(t.Context(), testbed.Patience)
	defer cancel()
	df := jobtest.New("count")
	df.CheckpointInterval = time.Hour
	seconds := dataflow.From(df, "in", JSONLines[int64](dir), dataflow.Tasks(1), dataflow.EventTime(func(s int64) time.Time {
		if read.Add(1) == days*perDay*9/10 { // The source could otherwise end before the windows' task has had a core.
			if err := testbed.Await(ctx, "the first result", time.Millisecond, func() (bool, error) { return fired.Load(), nil }); err != nil {
				t.Error(err)
			}
		}
		return time.Unix(s, 0).AddDate(56, 0, 0)
	}, 0))
	counts := dataflow.Aggregate(dataflow.KeyBy(seconds, func(int64) bool { return true }), "count", dataflow.Tumbling(time.Hour), dataflow.Count[int64]())
	dataflow.Discard(dataflow.Map(counts, func(dataflow.Result[bool, int64]) bool { return fired.Swap(true) }))
	testbed.Must(t, jobtest.Start(t, df, nil, false).Wait())
	if read.Load() != days*perDay {
		t.Errorf("%d records were read", read.Load())
	}
}
