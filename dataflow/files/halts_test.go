// SPDX-License-Identifier: Apache-2.0

package files

// This file tests the input at which a source halts, because it would otherwise lose or misread records.

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

// readDiscardingBad runs a job that sets its bad records aside, so only a halt can end it early.
func readDiscardingBad[T any](t *testing.T, source dataflow.Source[T], options ...dataflow.Option) ([]T, error) {
	t.Helper()
	df := jobtest.New("copy")
	in := dataflow.From(df, "in", source, options...)
	dataflow.Discard(dataflow.Rejected(in))
	out := jobtest.Collect(in, "out")
	err := df.Run(t.Context(), dataflow.RunOptions{})
	return out.Values(), err
}

func mentions(err error, parts ...string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(fmt.Sprint(err), part) })
}

func TestARepeatedHourHaltsTheJob(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	testbed.Must(t, err)
	type row struct {
		Time time.Time
		Shop string
	}
	for cell, halts := range map[string]bool{"01:59:59": false, "02:00:00": true, "02:59:59": true, "03:00:00": false, "02:30:00+01:00": false} {
		path := save(t, t.TempDir()+"/in", "time,shop\n2026-10-25 "+cell+",north\n")
		got, err := readDiscardingBad(t, CSV[row](path, TimeLayout("", berlin)))
		if mentions(err, "line 2", "occurs twice", "offsets", "AcceptDoubtful") != halts || (len(got) == 0) != halts {
			t.Errorf("%s gave %v and %v", cell, got, err)
		}
		got, err = readDiscardingBad(t, CSV[row](path, TimeLayout("", berlin)), dataflow.AcceptDoubtful())
		testbed.Must(t, err)
		if text := fmt.Sprint(got); !strings.HasPrefix(text, "[{2026-10-25 "+cell[:8]) || !strings.HasSuffix(text, " north}]") {
			t.Errorf("%s gave %s with AcceptDoubtful", cell, text)
		}
	}
}

func TestASecondHeaderInAnotherOrderHaltsTheJob(t *testing.T) {
	type pair struct{ A, B int }
	got, err := readDiscardingBad(t, CSV[pair](save(t, t.TempDir()+"/in", "a,b\n1,2\nb,a\n7,6\n")))
	if !mentions(err, "line 3 has the header's names in another order") || slices.Contains(got, pair{7, 6}) {
		t.Errorf("the job gave %v and %v", got, err)
	}
}

// readReplaced lists a file with the line "old", and reads its split after another file has taken its place.
func readReplaced(t *testing.T, options ...SourceOption) ([]string, error) {
	t.Helper()
	path := save(t, t.TempDir()+"/status", "old\n")
	testbed.Must(t, os.Chtimes(path, time.Time{}, time.Unix(1, 0)))
	s := Lines(path, dataflow.Text(), options...)
	r, err := s.Open(t.Context(), dataflow.Task{Wake: func() {}, Log: zap.NewNop(), Count: 1})
	testbed.Must(t, err)
	defer func() { testbed.Must(t, r.Close()) }()
	own, _ := r.(*reader[string])
	own.IdentifyByContents(true)
	splits, err := s.Splits(t.Context())
	testbed.Must(t, err)
	split, err := r.Assign(splits[0], nil)
	testbed.Must(t, err)
	save(t, path, "newer\n")
	out := &batches[string]{room: 10}
	f, _ := split.(*fileReader[string])
	err = f.read(out)
	return out.values, err
}

func TestAFileThatIsReplacedBeforeItIsReadHaltsTheJob(t *testing.T) {
	for want, option := range map[string]SourceOption{"[newer]": {}, "[]": Watch(time.Nanosecond)} {
		if got, err := readReplaced(t, option); len(got) > 0 || !mentions(err, "replaced", "files.SkipReplaced") {
			t.Errorf("the split gave %q and %v", got, err)
		}
		if got, err := readReplaced(t, option, SkipReplaced()); err != nil || fmt.Sprint(got) != want {
			t.Errorf("with SkipReplaced, the split gave %q and %v", got, err)
		}
	}
}
