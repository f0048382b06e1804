// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file runs dataflows in this process, with a real state server.

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/worker/local"
)

// countingJob passes the numbers from 0 on to write. With a negative count it never ends.
func countingJob(source string, count int64, write func(int64) error) *dataflow.Dataflow {
	df := dataflow.New("numbers")
	numbers := dataflow.From(df, source, dataflow.Generate(1, count, func(_ int, first int64, values, times []int64) {
		for i := range values {
			values[i], times[i] = first+int64(i), 0
		}
	}))
	dataflow.To(numbers, "out", dataflow.Func(write))
	return df
}

// runSome runs a job that never ends until it has written a record, and returns the first and the last one.
func runSome(t *testing.T, dir, source string, removed ...string) (first, last int64, err error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	first = -1
	df := countingJob(source, -1, func(n int64) error {
		if last = n; first < 0 {
			first = n
			cancel()
		}
		return nil
	})
	df.Removed = removed
	err = df.Run(ctx, dataflow.RunOptions{StateDir: dir})
	return first, last, err
}

func TestRunContinuesFromItsLastCheckpoint(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	next := int64(0)
	for range 2 {
		first, last, err := runSome(t, dir, "in")
		if err != nil || first != next {
			t.Fatalf("the run began with %d, want %d: %v", first, next, err)
		}
		next = last + 1
	}
	if _, _, err := runSome(t, dir, "renamed"); err == nil || !strings.Contains(err.Error(), `operator "in" has state`) {
		t.Errorf("a build without the operator ran: %v", err)
	}
	if first, _, err := runSome(t, dir, "renamed", "in"); err != nil || first != 0 {
		t.Errorf("the build that removes the operator began with %d: %v", first, err)
	}
	if first, _, err := runSome(t, dir, "renamed"); err != nil || first == 0 {
		t.Errorf("the build after it began with %d: %v", first, err)
	}

	df := dataflow.New("numbers")
	dataflow.To(dataflow.From(df, "renamed", dataflow.Slice([]int{1})), "out", dataflow.Func(func(int) error { return nil }))
	if err := df.Run(t.Context(), dataflow.RunOptions{StateDir: dir}); err == nil || !strings.Contains(err.Error(), `"renamed"`) {
		t.Errorf("a build with another kind of source ran: %v", err)
	}
}

func TestRunReturnsAnOperatorsError(t *testing.T) {
	t.Parallel()
	full := errors.New("the destination is full")
	err := countingJob("in", -1, func(int64) error { return full }).Run(t.Context(), dataflow.RunOptions{})
	if !errors.Is(err, full) {
		t.Errorf("the run ended with: %v", err)
	}
}

func TestTopologyRunsToItsEndAndSummarizes(t *testing.T) {
	t.Parallel()
	var got []int64
	job, ok := countingJob("in", 3, func(n int64) error {
		got = append(got, n)
		return nil
	}).Topology().Runtime().(interface {
		Run(ctx context.Context, o local.Options, progress, summary io.Writer) (local.Summary, error)
	})
	if !ok {
		t.Fatal("package program could not run the topology")
	}
	var out bytes.Buffer
	sum, err := job.Run(t.Context(), local.Options{}, nil, &out)
	if err != nil || !slices.Equal(got, []int64{0, 1, 2}) || sum.Components["out"].Executed != 3 {
		t.Errorf("the run wrote %v and counted %v: %v", got, sum.Components, err)
	}
	if table := strings.Join(strings.Fields(out.String()), " "); !strings.HasSuffix(table, "in out late rejected in 3 3 0 0 out 3 3 0 0") {
		t.Errorf("the summary is:\n%s", &out)
	}
}

func TestTopologyReportsMistakes(t *testing.T) {
	t.Parallel()
	discard := func(int64) error { return nil }
	if _, err := countingJob("a/b", 1, discard).Topology().Storm(); err == nil || !strings.Contains(err.Error(), `operator "a/b"`) {
		t.Errorf("an invalid name: %v", err)
	}
	mixed := countingJob("in", 1, discard).Topology()
	mixed.Bolt("bolt", nil)
	if _, err := mixed.Storm(); err == nil || !strings.Contains(err.Error(), `"bolt" cannot be added`) {
		t.Errorf("an added bolt: %v", err)
	}
	df := countingJob("in", 1, discard)
	df.Conf["topology.acker.executors"] = 1
	if _, err := df.Topology().Storm(); err == nil || !strings.Contains(err.Error(), "has no ackers") {
		t.Errorf("an acker: %v", err)
	}
}
