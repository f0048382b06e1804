// SPDX-License-Identifier: Apache-2.0

package files

// This file tests the warnings about input and output that are valid, but probably not what the user meant.

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

type stamped struct{ Time time.Time }

// copyWarnings copies the records of in to out, and returns the messages of the warnings.
func copyWarnings(t *testing.T, in, out, stateDir string) string {
	t.Helper()
	core, logs := observer.New(zap.WarnLevel)
	df := jobtest.New("copy")
	records := dataflow.From(df, "in", JSONLines[stamped](in), dataflow.EventTime(func(s stamped) time.Time { return s.Time }, 0))
	dataflow.To(records, "out", Sink(out, dataflow.JSON[stamped]()))
	testbed.Must(t, df.Run(t.Context(), dataflow.RunOptions{StateDir: stateDir, Log: zap.New(core)}))
	var messages []string
	for _, entry := range logs.All() {
		messages = append(messages, entry.Message)
	}
	return strings.Join(messages, "\n")
}

func TestWarnsOfEarlierOutput(t *testing.T) {
	t.Parallel()
	const warning = "output of an earlier run"
	in, out, state := save(t, filepath.Join(t.TempDir(), "in"), `{"time": "2026-01-01T12:00:00Z"}`), t.TempDir(), t.TempDir()
	for run := range 2 {
		if got := copyWarnings(t, in, out, state); strings.Contains(got, warning) {
			t.Errorf("run %d with one state directory warned: %s", run, got)
		}
	}
	if got := copyWarnings(t, in, out, ""); strings.Count(got, warning) != 1 {
		t.Errorf("a run from the beginning warned: %q", got)
	}
}

func TestWarnsOfDirectoryWithoutInput(t *testing.T) {
	t.Parallel()
	in := t.TempDir()
	save(t, filepath.Join(in, "_orders.jsonl"), "{}")
	if got := copyWarnings(t, in, t.TempDir(), ""); strings.Count(got, "has no files") != 1 {
		t.Errorf("the run warned: %q", got)
	}
}

func TestWarnsOfALineBreakInARecord(t *testing.T) {
	t.Parallel()
	core, logs := observer.New(zap.WarnLevel)
	df := jobtest.New("breaks")
	texts := dataflow.From(df, "in", dataflow.Slice([]string{"one", "two\nthree", "four\nfive"}))
	dataflow.To(texts, "out", Sink(t.TempDir(), dataflow.Text()), dataflow.Tasks(1))
	testbed.Must(t, df.Run(t.Context(), dataflow.RunOptions{Log: zap.New(core)}))
	if got := logs.FilterMessageSnippet("line break").Len(); got != 1 {
		t.Errorf("the run warned %d times", got)
	}
}
