// SPDX-License-Identifier: Apache-2.0

package files

// This file tests the sink's transactions against crashes and power cuts.

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

func tryOpen(t *testing.T, dir string, handle []byte) (dataflow.TransactionalWriter[string], error) {
	t.Helper()
	w, err := Sink(dir, dataflow.Text()).Open(t.Context(), dataflow.Task{Dataflow: "job", Operator: "out"}, handle)
	transactional, _ := w.(dataflow.TransactionalWriter[string])
	return transactional, err
}

func open(t *testing.T, dir string, handle []byte) dataflow.TransactionalWriter[string] {
	t.Helper()
	w, err := tryOpen(t, dir, handle)
	testbed.Must(t, err)
	return w
}

func prepare(t *testing.T, w dataflow.TransactionalWriter[string], checkpoint int64, values ...string) []byte {
	t.Helper()
	testbed.Must(t, w.Write(values, nil), w.Flush())
	handle, err := w.Prepare(checkpoint)
	testbed.Must(t, err)
	return handle
}

// visible returns the lines of the files that are not hidden, and the number of those that are.
func visible(t *testing.T, dir string) (lines []string, hidden int) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	testbed.Must(t, err)
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") {
			hidden++
			continue
		}
		data, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		testbed.Must(t, err)
		lines = append(lines, strings.Fields(string(data))...)
	}
	return lines, hidden
}

func expectVisible(t *testing.T, dir, want string, wantHidden int) {
	t.Helper()
	if lines, hidden := visible(t, dir); strings.Join(lines, " ") != want || hidden != wantHidden {
		t.Fatalf("got %q and %d hidden files, want %q and %d", lines, hidden, want, wantHidden)
	}
}

func TestRecoveries(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "out")
	w := open(t, dir, nil)
	first := prepare(t, w, 1, "a", "b")
	testbed.Must(t, w.Write([]string{"lost"}, nil), w.Flush())
	expectVisible(t, dir, "", 4)
	for range 2 {
		w = open(t, dir, first)
		expectVisible(t, dir, "a b", 1)
		prepare(t, w, 2, "dropped")
	}
	w = open(t, dir, first)
	second := prepare(t, w, 2, "c")
	testbed.Must(t, w.Commit(second), w.Write([]string{"lost"}, nil), w.Close())
	expectVisible(t, dir, "a b c", 1)

	// A consumer may take the files away, but a directory without the marker is not the same one.
	parts, err := filepath.Glob(filepath.Join(dir, "part-*.jsonl"))
	testbed.Must(t, err, os.Remove(parts[0]), os.Remove(parts[1]))
	if handle := prepare(t, open(t, dir, second), 3); handle != nil {
		t.Errorf("an empty checkpoint has the handle %s", handle)
	}
	testbed.Must(t, os.RemoveAll(dir))
	for handle, want := range map[string]string{string(second): "is missing", string(second[:9]): "damaged", `{"version":2}`: "newer version"} {
		if _, err := tryOpen(t, dir, []byte(handle)); !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", handle, err)
		}
	}
}

func TestJobOfTheSameNameCausesAnError(t *testing.T) {
	dir := t.TempDir()
	w := open(t, dir, nil)
	testbed.Must(t, w.Write([]string{"a"}, nil))
	open(t, dir, nil)
	if _, err := w.Prepare(1); err == nil || !strings.Contains(err.Error(), "another job") {
		t.Errorf("got %v", err)
	}
}

func TestPowerCuts(t *testing.T) {
	disk := testbed.NewPowerDisk(t)
	dir := filepath.Join(disk.Dir, "deep", "out")
	handle := prepare(t, open(t, dir, nil), 1, "a")
	disk.Cut()
	disk.Reboot()
	w := open(t, dir, handle)
	expectVisible(t, dir, "a", 1)

	// An empty checkpoint replaces the handle without a sync in this directory, so the rename must be durable by itself.
	testbed.Must(t, w.Commit(prepare(t, w, 2, "b")))
	disk.Cut()
	disk.Reboot()
	open(t, dir, nil)
	expectVisible(t, dir, "a b", 0)
}

func TestCopiesAndReplacedWritersRemoveNothing(t *testing.T) {
	dir := t.TempDir()
	w := open(t, dir, nil)
	exported := prepare(t, w, 1, "a")
	testbed.Must(t, w.Commit(exported))
	taken, err := filepath.Glob(filepath.Join(dir, "part-*"))
	testbed.Must(t, err, os.Remove(taken[0]), w.Commit(prepare(t, w, 2, "b")))
	handle := prepare(t, w, 3, "c")
	s := Sink(dir, dataflow.Text())
	_, err = s.Open(t.Context(), dataflow.Task{Dataflow: "job", Operator: "out", JobID: "copy", Restored: true, Copied: true, Log: zap.NewNop()}, exported)
	testbed.Must(t, err)
	_, err = s.Open(t.Context(), dataflow.Task{Dataflow: "job", Operator: "out", Confirm: func() error { return stateapi.ErrFenced }}, nil)
	if !errors.Is(err, stateapi.ErrFenced) {
		t.Errorf("got %v", err)
	}
	testbed.Must(t, w.Commit(handle))
	expectVisible(t, dir, "b c", 1)
}
