// SPDX-License-Identifier: Apache-2.0

package host

// This file is the program's side of "gust state rescale". Package regroup describes the protocol.

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"runtime"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/dataflow/internal/crossing"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/internal/format/rescaleproto"
	"github.com/gust-stream/gust/stateapi"
)

// RescaleStage reads the old entries of one stage from in, and writes the new ones to out.
func (j *Job) RescaleStage(in io.Reader, out io.Writer) error {
	if j.Err != nil {
		return j.Err
	}
	f, err := rescaleproto.Read(in, 1)
	if err != nil {
		return err
	}
	var q rescaleproto.Request
	if json.Unmarshal(f.Body, &q) != nil || q.Version != rescaleproto.Version || q.From < 1 {
		return fmt.Errorf("this program does not understand the request %.200q; build it with the release of gust that you run", f.Body)
	}
	part := partWith(j.Graph, q.Stage)
	r, err := engine.NewRescaler(part, q.Stage, q.From, q.To, q.Renamed)
	if err != nil {
		return err
	}
	r = crossing.RequireDrained(part, q.Stage, r)
	for f, err = rescaleproto.Read(in, q.From); err == nil && f.Kind == rescaleproto.Survey; f, err = rescaleproto.Read(in, q.From) {
		if err := stateapi.Operations(f.Body, func(_ byte, key, value []byte) error { return r.Survey(f.Task, key, value) }); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	w := rescaleproto.NewWriter(out)
	if err := sendEntries(w, r.Plan); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(context.Background())
	group.SetLimit(runtime.GOMAXPROCS(0))
	for ; err == nil && f.Kind == rescaleproto.Route && ctx.Err() == nil; f, err = rescaleproto.Read(in, q.From) {
		task, batch := f.Task, f.Body
		group.Go(func() error {
			return sendEntries(w, func(emit graph.Emit) error {
				return stateapi.Operations(batch, func(_ byte, key, value []byte) error { return r.Route(task, key, value, emit) })
			})
		})
	}
	if err := cmp.Or(group.Wait(), err); err != nil {
		return err
	}
	if f.Kind != rescaleproto.End {
		return fmt.Errorf("a frame of kind %d is out of place", f.Kind)
	}
	return w.Write(rescaleproto.Frame{Kind: rescaleproto.End})
}

// sendEntries writes what produce emits, in batches for each task.
func sendEntries(w *rescaleproto.Writer, produce func(graph.Emit) error) error {
	var failure error
	batches := map[int]*stateapi.Batch{}
	send := func(task int) {
		failure = cmp.Or(failure, w.Write(rescaleproto.Frame{Kind: rescaleproto.Entries, Task: task, Body: batches[task].Bytes()}))
		delete(batches, task)
	}
	err := produce(func(task int, key, value []byte) {
		batch := batches[task]
		if batch == nil {
			batch = &stateapi.Batch{}
			batches[task] = batch
		}
		if batch.Put(key, value); len(batch.Bytes()) >= rescaleproto.BatchBytes {
			send(task)
		}
	})
	if err != nil {
		return err
	}
	for task := range batches {
		send(task)
	}
	return failure
}
