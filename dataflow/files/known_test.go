// SPDX-License-Identifier: Apache-2.0

package files

// This file tests that each file is read once, and that nothing in it is misread.

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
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
	must(t, os.Symlink(twin, dir+"/link"), os.Chtimes(path, then, then), os.Chtimes(twin, then, then))
	run("[a a] <nil>")
	for i := range 8 {
		next := fmt.Sprint(dir, "/log.", i)
		must(t, os.Rename(path, next))
		path = next
		run("[] <nil>")
	}
	must(t, os.Chtimes(save(t, dir+"/other", "b\n"), then, then))
	save(t, twin, "a\n")
	run("[b] <nil>")
	save(t, twin, "c\n")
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
	must(t, err)
	for cell, want := range map[string]string{
		"01:00 CET": "01:00:00 +0100", "01:00 GMT": "01:00:00 +0000", "01:00 PST": "unknown zone PST", "03:30": "03:30:00 +0200", "02:30": "does not exist",
	} {
		got, err := readAll(t, CSV[stamped], "time\n2026-03-29 "+cell, TimeLayout("2006-01-02 "+"15:04 MST"[:len(cell)], berlin))
		if text := fmt.Sprint(got.values, got.bad, err); !strings.Contains(text, want) {
			t.Errorf("%s: got %s, want %s", cell, text, want)
		}
	}
}
