// SPDX-License-Identifier: Apache-2.0

package files

// This file tests that each file is read once, and that nothing in it is misread.

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestEachFileIsReadOnce(t *testing.T) {
	dir, state := t.TempDir(), new(engine.Memory)
	run := func(want string) {
		t.Helper()
		df := jobtest.New("copy")
		lines := dataflow.From(df, "in", Lines(dir, dataflow.Text()))
		dataflow.To(lines, "copies", Sink(dir+"/out", dataflow.Text()))
		out := jobtest.Collect(lines, "out")
		err := jobtest.Start(t, df, state, false).Wait()
		if got := fmt.Sprint(out.Values(), err); !strings.Contains(got, want) {
			t.Fatalf("got %s, want %s", got, want)
		}
	}
	path, twin, then := save(t, dir+"/log", "a\n"), save(t, dir+"/twin", "a\n"), time.Unix(1000, 0)
	testbed.Must(t, os.Symlink(twin, dir+"/link"), os.Chtimes(path, then, then), os.Chtimes(twin, then, then))
	run("[a a] <nil>")
	for i := range 8 {
		next := fmt.Sprint(dir, "/log.", i)
		testbed.Must(t, os.Rename(path, next))
		path = next
		run("[] <nil>")
	}
	testbed.Must(t, os.Chtimes(save(t, dir+"/other", "b\n"), then, then))
	save(t, twin, "a\n")
	run("[b] <nil>")
	testbed.Must(t, os.Remove(dir+"/link"))
	save(t, twin, "c\nd\n")
	run("[c d] <nil>")
	read, err := os.Stat(twin)
	testbed.Must(t, err)
	copies, err := filepath.Glob(dir + "/out/part-*")
	testbed.Must(t, err)
	for _, output := range copies { // The job's own copy must not pass for the file under a new name.
		testbed.Must(t, os.Chtimes(output, time.Time{}, read.ModTime()))
	}
	testbed.Must(t, os.Chtimes(save(t, twin, "c\ne\n"), time.Time{}, time.Now().Add(time.Minute)))
	run("the same size, but other contents")
}

func TestACarriageReturnInTheFirstLine(t *testing.T) {
	lines := func(path string, _ ...SourceOption) dataflow.Source[string] { return Lines(path, dataflow.Text()) }
	if got, err := readAll(t, lines, "1%\r2%\r3%\nnext\n"); err != nil || !slices.Equal(got.values, []string{"1%\r2%\r3%", "next"}) {
		t.Errorf("got %q and %v", got.values, err)
	}
}

func TestAValueMayEqualTheOnlyHeader(t *testing.T) {
	if got, err := readAll(t, CSV[struct{ Word string }], "word\nlast\nword\n"); err != nil || len(got.values) != 2 {
		t.Errorf("got %v and %v", got.values, err)
	}
}

func TestZonesAreNotGuessed(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	testbed.Must(t, err)
	for cell, want := range map[string]string{
		"01:00 CET": "01:00:00 +0100", "01:00 GMT": "01:00:00 +0000", "01:00 PST": "unknown zone PST", "03:30": "03:30:00 +0200", "02:30": "does not exist",
	} {
		got, err := readAll(t, CSV[stamped], "time\n2026-03-29 "+cell, TimeLayout("2006-01-02 "+"15:04 MST"[:len(cell)], berlin))
		if text := fmt.Sprint(got.values, got.bad, err); !strings.Contains(text, want) {
			t.Errorf("%s: got %s, want %s", cell, text, want)
		}
	}
}

func TestAFileIsNotReadAgainWhenItIsCompressed(t *testing.T) {
	dir, state, then := t.TempDir(), new(engine.Memory), time.Unix(1000, 0)
	run := func(want ...string) {
		t.Helper()
		df := jobtest.New("copy")
		out := jobtest.Collect(dataflow.From(df, "in", Lines(dir, dataflow.Text())), "out")
		if err := jobtest.Start(t, df, state, false).Wait(); err != nil || !slices.Equal(out.Values(), want) {
			t.Fatalf("got %v and %v, want %v", out.Values(), err, want)
		}
	}
	testbed.Must(t, os.Chtimes(save(t, dir+"/log", "a\n"), then, then))
	run("a")
	testbed.Must(t, os.Chtimes(save(t, dir+"/log.gz", zipped("a\n")), then, then), os.Remove(dir+"/log"))
	run()
	run()
	testbed.Must(t, os.Rename(dir+"/log.gz", dir+"/log.1.gz"), os.Chtimes(save(t, dir+"/other.gz", zipped("a\nb\n")), then, then))
	run("a", "b")
	testbed.Must(t, os.Chtimes(save(t, dir+"/app-01.log", "c\n"), then, then))
	run("c")
	save(t, dir+"/app-01.log.gz", zipped("c\n")) // A logger does not keep the time of modification.
	testbed.Must(t, os.Remove(dir+"/app-01.log"))
	run()
}

func TestARenameBeyondTheWorkerIsReported(t *testing.T) {
	for name, rename := range map[string]func(from, to string) error{"rename": os.Rename, "link": os.Link} {
		for tasks, want := range map[int]int{1: 1, 2: 0} {
			dir := t.TempDir()
			var paths [2][]string
			for i := range 20 {
				path := fmt.Sprint(dir, "/", i)
				paths[numberOf(path)%2] = append(paths[numberOf(path)%2], path)
			}
			path, s := save(t, paths[0][0], "a\n"), Lines(dir, dataflow.Text())
			end, err := step(t, s, path, nil, -1, new(batches[string]))
			testbed.Must(t, err, rename(path, paths[1][0]))
			save(t, paths[1][1], "b\n")
			core, logs := observer.New(zap.WarnLevel)
			var first *reader[string]
			for index := range tasks {
				r, err := s.Open(t.Context(), dataflow.Task{Index: tasks - 1 - index, Count: 2, Log: zap.New(core)})
				testbed.Must(t, err)
				first, _ = r.(*reader[string])
			}
			testbed.Must(t, first.Ended(dataflow.Split{ID: path}, end))
			for range 2 {
				_, err = s.Splits(t.Context())
				testbed.Must(t, err)
				testbed.Must(t, first.ReviewListing())
			}
			if logs.Len() != want || want > 0 && !strings.Contains(fmt.Sprint(logs.All()[0].ContextMap()), paths[1][0]+" is another name of "+path) {
				t.Errorf("a %s with %d local tasks gave %v", name, tasks, logs.All())
			}
		}
	}
}

func TestALogThatIsCompressedOneRotationLater(t *testing.T) {
	dir := t.TempDir()
	state := new(engine.Memory)
	var second int64
	write := func(name, text string) {
		second++
		testbed.Must(t, os.Chtimes(save(t, dir+"/"+name, text), time.Time{}, time.Unix(second, 0)))
	}
	expect := func(want string) {
		t.Helper()
		if got := count(t, state, func() dataflow.Source[string] { return Lines(dir, dataflow.Text()) }); got != want+" <nil>" {
			t.Fatalf("got %s, want %s", got, want)
		}
	}
	write("app.log", "a\n")
	expect("[1]")
	write("app.log.1", "a\nb\n")
	write("app.log", "c\n")
	expect("[2]")
	write("app.log.2.gz", zipped("a\nb\n"))
	write("app.log.1", "c\n")
	write("app.log", "d\n")
	expect("[1]")
	write("app.log.1.gz", zipped("c\n"))
	expect("[0]")
}
