// SPDX-License-Identifier: Apache-2.0

// This file sends the content of one state during a load.

package relay

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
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
	if err := w.send(ctx, w.stream, &p); err != nil {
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
		if err := w.send(ctx, rest[:MaxRequestBody], nil); err != nil {
			return err
		}
	}
	w.stream = append(w.stream[:0], rest...)
	return nil
}

// send sends a body, which ends the state if last is set.
//
// A large request fails if a frame limit was lowered, or if a link on the way is too slow for a frame's timeout. The load then continues
// with small ones. Repeating a request is safe, because the supervisor refuses an offset that it has passed.
func (w *Writer) send(ctx context.Context, body []byte, last *Progress) error {
	for {
		part := body
		if w.load.smallRequests.Load() {
			part = body[:min(len(body), MaxBody)]
		}
		w.next.Close = nil
		if len(part) == len(body) {
			w.next.Close = last
		}
		_, _, err := WriteLoad().Exchange(ctx, w.load.caller, w.load.Scope, w.node, w.next, part, nil)
		switch code := extension.CodeOf(err); {
		case err == nil:
			w.next.Offset += int64(len(part))
			body = body[len(part):]
			if len(body) == 0 {
				return nil
			}
		case len(part) > MaxBody && (code == "" || code == extension.Unavailable) && ctx.Err() == nil:
			w.load.smallRequests.Store(true)
		default:
			return fmt.Errorf("send the state of %s: %w", TaskOf(w.next.Def.Name), err)
		}
	}
}
