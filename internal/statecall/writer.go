// SPDX-License-Identifier: Apache-2.0

// This file sends the content of one state during a load.

package statecall

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/stateapi"
)

// Writer sends one state to its supervisor. It is not safe for concurrent use. After an error, the load must be closed.
type Writer struct {
	load    *Load
	node    string
	next    WriteRequest
	entries stateapi.Batch // not yet in stream
	stream  []byte         // not yet sent
}

// Put adds an entry.
func (w *Writer) Put(ctx context.Context, key, value []byte) error {
	w.entries.Put(key, value)
	if len(w.entries.Bytes()) < batchBytes {
		return nil
	}
	return w.flushEntries(ctx)
}

// Write adds a record.
func (w *Writer) Write(ctx context.Context, r Record) error {
	if err := w.flushEntries(ctx); err != nil {
		return err
	}
	return w.write(ctx, r)
}

// Close returns when the state is staged on its supervisor's disk.
func (w *Writer) Close(ctx context.Context, p Progress) error {
	if err := w.flushEntries(ctx); err != nil {
		return err
	}
	w.next.Close = &p
	if err := w.send(ctx, w.stream); err != nil {
		return err
	}
	w.load.Staged(w.next.Def, w.node)
	return nil
}

func (w *Writer) flushEntries(ctx context.Context) error {
	if w.entries.Len() == 0 {
		return nil
	}
	defer w.entries.Reset()
	return w.write(ctx, Record{Kind: Batch, Data: w.entries.Bytes()})
}

// write appends a record to the stream, and sends all full bodies.
func (w *Writer) write(ctx context.Context, r Record) (err error) {
	if w.stream, err = r.Append(w.stream); err != nil || len(w.stream) < MaxRequestBody {
		return err
	}
	rest := w.stream
	for ; len(rest) >= MaxRequestBody; rest = rest[MaxRequestBody:] {
		if err := w.send(ctx, rest[:MaxRequestBody]); err != nil {
			return err
		}
	}
	w.stream = append(w.stream[:0], rest...)
	return nil
}

func (w *Writer) send(ctx context.Context, body []byte) error {
	if _, _, err := WriteLoad().Exchange(ctx, w.load.caller, w.load.Scope, w.node, w.next, body, nil); err != nil {
		return fmt.Errorf("send the state of %s: %w", TaskOf(w.next.Def.Name), err)
	}
	w.next.Offset += int64(len(body))
	return nil
}
