// SPDX-License-Identifier: Apache-2.0

package postgres

// This file writes the rows of each checkpoint in one transaction, exactly once.
//
// The transaction stays open until the checkpoint is committed, so a row that the table refuses fails before that. A crash aborts it, and
// the handle therefore has all its rows. Transactions are numbered, and each stores its number in the writer's row of gust_commits, which
// it locks from its start. After a crash, that row shows whether the handle's rows must be written again.
//
// A checkpoint without rows has a handle too, for the next transaction with no rows in it. So every recovery knows the number that the
// database must have reached, and notices if a failover or a restore has lost transactions.
//
// A goroutine sends each part of the rows, while the writer compresses that part for the handle and encodes the next.

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/klauspost/compress/s2"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

const (
	handleVersion = 1
	// sendBytes is the size of the rows that are sent together, and maxRows is a bound for those of a handle.
	sendBytes, maxRows = 1 << 20, 1 << 30
)

// header is the first line of a handle. The rows follow, compressed with S2.
type header struct {
	Version int    `json:"version"`
	Target  target `json:"target"`
	Writer  string `json:"writer"`
	Number  int64  `json:"number"`
}

func decodeHandle(handle []byte) (h header, rows []byte, err error) {
	line, packed, _ := bytes.Cut(handle, []byte("\n"))
	if size, err := s2.DecodedLen(packed); err == nil && size <= maxRows && json.Unmarshal(line, &h) == nil && h.Version == handleVersion {
		if rows, err = s2.Decode(nil, packed); err == nil && (len(rows) == 0 || rows[len(rows)-1] == '\n') {
			return h, rows, nil
		}
	}
	return h, nil, dataflow.Halt(errors.New("the PostgreSQL transaction in the checkpoint is damaged, or was written by a newer version of gust"))
}

type writer[T any] struct {
	session
	// interrupt ends the context of the session.
	interrupt func()
	sink      *sink[T]
	encoder   *rowEncoder
	// next describes the transaction that is open or will be, and prepared says that it has rows and has been prepared.
	next     header
	prepared bool
	// rows has the lines since the last Prepare. The first sent bytes have been passed to the server, and parts has them compressed.
	rows  []byte
	sent  int
	parts [][]byte
	// sending is not nil while a goroutine has the session, and receives its result.
	sending chan error
}

func (w *writer[T]) open(task dataflow.Task, handle []byte) error {
	w.next = header{Version: handleVersion, Target: w.sink.target, Writer: task.Dataflow + "/" + task.Operator + "/" + task.JobID}
	if err := w.requirePrimary(); err != nil {
		return err
	}
	if handle != nil {
		if err := w.complete(task, handle); err != nil {
			return err
		}
	}
	t := &w.next.Target
	if err := w.matchColumns(t, cmp.Or(task.Log, zap.NewNop())); err != nil {
		return err
	}
	last, err := w.begin(t, w.next.Writer, true)
	if err != nil {
		return err
	}
	w.next.Number = max(last, 0) + 1
	if err := w.chooseRoute(t); err != nil {
		return err
	}
	if err := w.send(t, nil); err != nil { // A missing privilege or key must show before the first record.
		return err
	}
	return w.commit(t, w.next.Writer, w.next.Number-1)
}

// matchColumns looks up the table, and creates the encoder for its columns.
func (w *writer[T]) matchColumns(t *target, log *zap.Logger) error {
	types, err := w.resolve(t)
	if err != nil {
		return err
	}
	if err := checkVisible(w.sink.columns, types, t.Key); err != nil {
		return dataflow.Halt(err)
	}
	required := t.Key
	if t.Key != nil {
		if merges, err := w.mergesNulls(t); err != nil {
			return err
		} else if merges {
			required = nil
		}
	}
	w.encoder, err = newRowEncoder(w.sink.columns, types, required, gotype.CalendarsFrom(w.ctx), log)
	return dataflow.Halt(err)
}

// complete writes the rows of a handle unless they have been committed. It waits for the original of a copied job, which may be running.
func (w *writer[T]) complete(task dataflow.Task, handle []byte) error {
	h, rows, err := decodeHandle(handle)
	if err != nil {
		return err
	}
	if len(rows) == 0 && (task.Copied || h.Number == 1) {
		return nil // This job has committed nothing that could be lost.
	}
	last := int64(-1)
	if exists, err := w.query("SELECT 1 WHERE pg_catalog.to_regclass($1) IS NOT NULL", h.Target.Commits); err != nil {
		return err
	} else if exists != nil {
		if last, err = w.begin(&h.Target, h.Writer, !task.Copied); err != nil {
			return err
		}
	}
	switch {
	case last == h.Number-1 && len(rows) > 0:
		return w.repeat(&h, rows)
	case last < h.Number-1 && !task.Copied:
		return dataflow.Halt(fmt.Errorf("the job has committed %d transactions as %q, but %s records only %d; this is another database, a standby "+
			"that was promoted before it had them, or a restored backup; to write their rows again, restore an earlier export of the job's state; "+
			"to continue without them, rename the sink and list its old name in Dataflow.Removed", h.Number-1, h.Writer, h.Target.Commits, max(last, 0)))
	}
	return w.run("ROLLBACK")
}

// repeat writes the rows of a handle in the open transaction, in parts like those of the first attempt, and commits it.
func (w *writer[T]) repeat(h *header, rows []byte) error {
	if err := w.chooseRoute(&h.Target); err != nil {
		return err
	}
	for len(rows) > 0 {
		size := min(sendBytes, len(rows)-1)
		size += bytes.IndexByte(rows[size:], '\n') + 1
		if err := w.send(&h.Target, rows[:size]); err != nil {
			return err
		}
		rows = rows[size:]
	}
	return w.commit(&h.Target, h.Writer, h.Number)
}

func (w *writer[T]) Write(values []T, _ []int64) (err error) {
	records := reflect.ValueOf(values)
	for i := range values {
		if w.rows, err = w.encoder.appendRow(w.rows, records.Index(i)); err != nil {
			return dataflow.Halt(err)
		}
	}
	if len(w.rows)-w.sent < sendBytes {
		return nil
	}
	return w.startSending()
}

// startSending waits until the server has the previous part, and starts to send the rest. The session is taken while it is prepared.
func (w *writer[T]) startSending() error {
	if w.sent == len(w.rows) || w.prepared {
		return nil
	}
	if err := w.await(); err != nil {
		return err
	}
	rows, first, result := w.rows[w.sent:], w.sent == 0, make(chan error, 1)
	w.sent, w.sending = len(w.rows), result
	go func() { result <- w.sendPart(rows, first) }()
	w.parts = append(w.parts, s2.Encode(nil, rows)) //nolint:staticcheck // Checkpoints store rows as S2.
	return nil
}

func (w *writer[T]) sendPart(rows []byte, first bool) error {
	if first {
		if last, err := w.begin(&w.next.Target, w.next.Writer, false); err != nil {
			return err
		} else if last != w.next.Number-1 {
			return fmt.Errorf("another process has changed the row of %q in %s", w.next.Writer, w.next.Target.Commits)
		}
	}
	return w.send(&w.next.Target, rows)
}

// await returns the result of the part that is being sent, if there is one.
func (w *writer[T]) await() (err error) {
	if w.sending != nil {
		err, w.sending = <-w.sending, nil
	}
	return err
}

func (w *writer[T]) Flush() error {
	if err := w.startSending(); err != nil {
		return err
	}
	return w.await()
}

// HandleBytes implements dataflow.HandleSizer.
func (w *writer[T]) HandleBytes() int64 { return int64(len(w.rows)) }

func (w *writer[T]) Prepare(int64) ([]byte, error) {
	if err := w.Flush(); err != nil {
		return nil, err
	}
	line, err := json.Marshal(w.next)
	if err != nil {
		return nil, err
	}
	line = append(line, '\n')
	if len(w.rows) == 0 {
		return append(line, s2.Encode(nil, nil)...), nil //nolint:staticcheck // Checkpoints store rows as S2.
	}
	handle, err := s2.ConcatBlocks(line, w.parts...)
	w.rows = w.rows[:0]
	w.sent = 0
	w.parts = nil
	w.prepared = true
	return handle, err
}

func (w *writer[T]) Commit([]byte) error {
	if !w.prepared {
		return nil // The checkpoint had no rows, and a transaction that is open now belongs to the next one.
	}
	err := w.commit(&w.next.Target, w.next.Writer, w.next.Number)
	w.next.Number++
	w.prepared = false
	return err
}

// Close aborts the open transaction. If that was prepared, its handle lets the next writer repeat it.
func (w *writer[T]) Close() error {
	w.interrupt()
	_ = w.await() // The transaction is aborted in any case.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(w.ctx), time.Second)
	defer cancel()
	_ = w.conn.Close(ctx) // The connection is closed in any case.
	return nil
}
