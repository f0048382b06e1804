// SPDX-License-Identifier: Apache-2.0

package flow

// This file implements the sink of a Job, and reads its file. Each line has the four numbers of an Arrival, the first in microseconds and
// the second in milliseconds.

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

const resultsFile = "results"

// Arrival describes results of one window that have reached the sink together.
type Arrival struct {
	// At is the time since the job's origin, and End is the window's end.
	At, End time.Duration
	// Results is their number, and Sum the sum of their values.
	Results, Sum int64
}

// Arrivals reads what a job has written to a directory so far.
func Arrivals(dir string) (all []Arrival, err error) {
	text, err := os.ReadFile(filepath.Join(dir, resultsFile))
	if err != nil {
		return nil, fmt.Errorf("read the results: %w", err)
	}
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var a Arrival
		if _, err := fmt.Sscan(string(line), &a.At, &a.End, &a.Results, &a.Sum); err != nil {
			return nil, fmt.Errorf("read the result %q: %w", line, err)
		}
		a.At, a.End = a.At*time.Microsecond, a.End*time.Millisecond
		all = append(all, a)
	}
	return all, nil
}

type result = dataflow.Result[int64, int64]

type sink struct {
	job Job
	dir string
}

func (sink) Describe() (dataflow.SinkInfo, error) {
	return dataflow.SinkInfo{Kind: "bench", Idempotent: true}, nil
}

func (s sink) Open(context.Context, dataflow.Task, []byte) (dataflow.Writer[result], error) {
	file, err := os.OpenFile(filepath.Join(s.dir, resultsFile), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	return &writer{job: s.job, file: file}, err
}

type writer struct {
	job     Job
	file    *os.File
	origin  time.Time
	pending []Arrival
}

func (w *writer) Write(results []result, times []int64) error {
	for i := range results {
		end := time.Duration(times[i]+1) * time.Millisecond
		if len(w.pending) == 0 || w.pending[len(w.pending)-1].End != end {
			w.pending = append(w.pending, Arrival{End: end})
		}
		a := &w.pending[len(w.pending)-1]
		a.Results, a.Sum = a.Results+1, a.Sum+results[i].Value
	}
	return nil
}

func (w *writer) Flush() (err error) {
	if w.origin.IsZero() {
		if w.origin, err = w.job.origin(); err != nil {
			return err
		}
	}
	var text []byte
	for _, a := range w.pending {
		text = fmt.Appendln(text, time.Since(w.origin).Microseconds(), a.End.Milliseconds(), a.Results, a.Sum)
	}
	w.pending = w.pending[:0]
	_, err = w.file.Write(text)
	return err
}

func (w *writer) Close() error { return w.file.Close() }
