// SPDX-License-Identifier: Apache-2.0

package flow

// This file implements the source of a Job, which waits for the start and can follow the clock.

import (
	"context"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/examples/ysb/ads"
)

type source struct {
	job      Job
	workload *ads.Workload
}

func (s source) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "bench", Tasks: s.job.Sources, Timestamps: true}, nil
}

func (s source) Splits(context.Context) (splits []dataflow.Split, _ error) {
	for i := range s.job.Sources {
		splits = append(splits, dataflow.Split{ID: strconv.Itoa(i), Number: uint64(i)})
	}
	return splits, nil
}

func (s source) Open(_ context.Context, task dataflow.Task) (dataflow.Reader[ads.Event], error) {
	return &reader{source: s, task: task}, nil
}

// reader is also the reader of its task's only split.
type reader struct {
	source
	task   dataflow.Task
	split  int
	origin time.Time
	next   int64
	timer  io.Closer // of a punctual source
}

func (r *reader) Assign(split dataflow.Split, position []byte) (_ dataflow.SplitReader[ads.Event], err error) {
	if r.split = int(split.Number); position != nil {
		if r.next, err = strconv.ParseInt(string(position), 10, 64); err != nil {
			return nil, err
		}
	}
	return r, os.WriteFile(r.job.readyFile(r.task.Replica, r.split), nil, 0o644)
}

func (r *reader) Read(out *dataflow.Output[ads.Event]) (err error) {
	if r.origin.IsZero() {
		if r.origin, err = r.job.origin(); err != nil || r.origin.IsZero() {
			out.RetryAfter(20 * time.Millisecond)
			return err
		}
		if r.job.Punctual {
			if r.timer, err = everyMillisecond(r.origin, r.task.Wake); err != nil {
				return err
			}
		}
	}
	end := r.job.Each
	if pace := r.job.Pace; pace > 0 || r.next == 0 {
		// The events of a millisecond are due when it begins.
		elapsed, due := time.Since(r.origin), time.Duration(r.next/r.workload.PerMilli)*time.Millisecond
		if elapsed < due {
			if r.timer == nil {
				out.RetryAfter(due - elapsed)
			}
			return nil
		}
		if pace > 0 {
			end = min(end, (r.next/pace+1)*pace)
		}
	}
	events, times := out.Extend(int(min(int64(out.Room()), end-r.next)))
	r.workload.Fill(r.split, r.next, events, times)
	r.next += int64(len(events))
	if r.next >= r.job.Each {
		out.End()
	}
	return nil
}

func (r *reader) Position() ([]byte, error) { return strconv.AppendInt(nil, r.next, 10), nil }

func (r *reader) Close() error {
	if r.timer == nil {
		return nil
	}
	return r.timer.Close()
}
