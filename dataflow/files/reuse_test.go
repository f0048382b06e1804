// SPDX-License-Identifier: Apache-2.0

package files

// This file tests names that several files have in turn, and the warnings about files that may or may not be new.

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

// rewriting is a directory whose files are written between the runs of one job.
type rewriting[T any] struct {
	t          *testing.T
	dir, state string
	open       func() dataflow.Source[T]
	second     int64
}

// expect writes a file and runs the job, which must read the values want. Its only warning must contain warning, unless that is empty.
func (r *rewriting[T]) expect(name, text, want, warning string) {
	r.t.Helper()
	r.second++
	testbed.Must(r.t, os.Chtimes(save(r.t, r.dir+"/"+name, text), time.Time{}, time.Unix(r.second, 0)))
	core, logs := observer.New(zap.WarnLevel)
	df := jobtest.New("copy")
	out := jobtest.Collect(dataflow.From(df, "in", r.open(), dataflow.Tasks(4)), "out")
	testbed.Must(r.t, df.Run(r.t.Context(), dataflow.RunOptions{StateDir: r.state, Log: zap.New(core)}))
	var warnings []string
	for _, entry := range logs.All() {
		warnings = append(warnings, fmt.Sprint(entry.ContextMap()["error"]))
	}
	said := slices.ContainsFunc(warnings, func(text string) bool { return strings.Contains(text, warning) })
	if got := fmt.Sprint(out.Values()); got != want || said != (warning != "") || len(warnings) > 1 {
		r.t.Fatalf("%s with %q gave %s and the warnings %q, want %s and %q", name, text, got, warnings, want, warning)
	}
}

// inEachLayout runs a test with tasks that share a process, and with tasks that share nothing.
func inEachLayout[T any](t *testing.T, open func(dir string) dataflow.Source[T], test func(*rewriting[T])) {
	t.Helper()
	for _, name := range []string{"together", "apart"} {
		t.Run(name, func(t *testing.T) {
			r := &rewriting[T]{t: t, dir: t.TempDir(), state: t.TempDir()}
			r.open = func() dataflow.Source[T] {
				if name == "together" {
					return open(r.dir)
				}
				return apart[T]{open(r.dir), open(r.dir), open(r.dir), open(r.dir)}
			}
			test(r)
		})
	}
}

func textLines(dir string) dataflow.Source[string] { return Lines(dir, dataflow.Text()) }

func TestAFileThatReturnsAfterAnotherIsNew(t *testing.T) {
	inEachLayout(t, textLines, func(r *rewriting[string]) {
		for _, status := range []string{"up", "down", "up", "unknown", "down", "up"} {
			r.expect("status", status+"\n", "["+status+"]", "")
		}
		r.expect("status", "down\nfor good\n", "[down for good]", "")
		r.expect("status", "down\nfor good\nand all\n", "[and all]", "")
		r.expect("status", "", "[]", "")
		r.expect("status", "down\nfor good\nand all\nagain\n", "[again]", "")
	})
}

func TestAnOlderFileThatReplacesANewerOneMayGrow(t *testing.T) {
	inEachLayout(t, textLines, func(r *rewriting[string]) {
		r.second = 10
		r.expect("current", "a\n", "[a]", "")
		r.second = 5
		r.expect("current", "b\n", "[b]", "")
		r.second = 20
		r.expect("current", "b\nc\n", "[c]", "")
		r.expect("current", "b\nc\nd\n", "[d]", "")
	})
}

func TestLogsWithOneCommentAreToldApart(t *testing.T) {
	inEachLayout(t, textLines, func(r *rewriting[string]) {
		r.expect("log", "#v1\na\n", "[#v1 a]", "")
		r.expect("log", "#v1\nb\n", "[#v1 b]", "")
		r.expect("log", "#v1\nb\nc\n", "[c]", "")
		r.expect("log", "#v1\na\n", "[#v1 a]", "")
	})
}

func TestAFileThatIsWrittenAgainStaysRead(t *testing.T) {
	inEachLayout(t, textLines, func(r *rewriting[string]) {
		r.expect("status", "up\n", "[up]", "")
		r.expect("status", "up\n", "[]", "")
		r.expect("other", "up\n", "[up]", "")
	})
}

func TestACopyOfALogIsReadWithAWarning(t *testing.T) {
	inEachLayout(t, textLines, func(r *rewriting[string]) {
		r.expect("app.log", "a\n", "[a]", "")
		r.expect("app.log.1", "a\nb\n", "[a b]", "those records are read twice")
	})
}

func TestALogThatGrowsAndGetsAnUnrelatedNameIsReadWithAWarning(t *testing.T) {
	inEachLayout(t, textLines, func(r *rewriting[string]) {
		r.expect("current", "a\n", "[a]", "")
		r.expect("current", "a\nb\n", "[b]", "")
		r.expect("beside", "x\n", "[x]", "")
		r.expect("longer", "x\ny\n", "[x y]", "")
		testbed.Must(r.t, os.Remove(r.dir+"/current"))
		r.expect("@4000.s", "a\nb\nc\n", "[a b c]", "a path such as "+r.dir+"/current.1")
	})
}

func TestDoubtsAboutTheRowsOfACSVFile(t *testing.T) {
	type pair struct{ A, B string }
	inEachLayout(t, func(dir string) dataflow.Source[pair] { return CSV[pair](dir) }, func(r *rewriting[pair]) {
		r.expect("growing", "a,b\n1,2", "[{1 2}]", "")
		r.expect("growing", "a,b\n1,23\n", "[{1 23}]", "line 2 of "+r.dir+"/growing was read before it was complete")
		r.expect("day.csv", "a,b\n", "[]", "")
		r.expect("day-1.csv", "a,b\n8,9\n", "[{8 9}]", "")
		r.expect("joined", "a,b\na,a\na,b\n4,5\n", "[{a a} {4 5}]", "")
	})
}

// The program goes on writing to the rotated log for a moment, so that is newer than its successor when its split begins.
func TestALogThatIsWrittenAfterItsRotationDisplacesNothing(t *testing.T) {
	dir := t.TempDir()
	s := textLines(dir + "/app.log")
	r, err := s.Open(t.Context(), dataflow.Task{Wake: func() {}, Log: zap.NewNop()})
	testbed.Must(t, err)
	var second int64
	write := func(name, text string) {
		second++
		testbed.Must(t, os.Chtimes(save(t, dir+"/"+name, text), time.Time{}, time.Unix(second, 0)))
	}
	listing := func() []dataflow.Split {
		splits, err := s.Splits(t.Context())
		testbed.Must(t, err)
		return splits
	}
	out := &batches[string]{room: 10}
	read := func(splits []dataflow.Split) {
		for _, split := range splits {
			assigned, err := r.Assign(split, nil)
			testbed.Must(t, err)
			f, _ := assigned.(*fileReader[string])
			testbed.Must(t, f.read(out))
		}
	}
	own, _ := r.(*reader[string])
	own.IdentifyByContents(true)
	write("app.log", "a\n")
	read(listing())
	write("app.log", "a\nb\n")
	late := listing()
	write("app.log", "x\n")
	write("app.log.1", "a\nb\nc\n")
	read(listing())
	read(late)
	write("app.log", "x\ny\n")
	read(listing())
	testbed.Must(t, r.Close())
	if want := []string{"a", "x", "b", "c", "y"}; !slices.Equal(out.values, want) {
		t.Errorf("got %q, want %q", out.values, want)
	}
}
