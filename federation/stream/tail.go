// SPDX-License-Identifier: Apache-2.0

// This file keeps the newest rows of a stream on the disk, and finds them by number.

package stream

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"sort"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/stateapi/journal"
)

// marksKept is about how many batches of a tail are known by their place; those between are found by reading.
const marksKept = 1024

var errClosed = errors.New("the stream is closed")

// mark says that no row from this number on lies before that position of the journal.
type mark struct {
	row      int64
	position uint64
}

// tail is a journal of batches. A record's tag is the number of its first row; its body is the time (i64, little-endian) and a line for each row.
type tail struct {
	journal *journal.Journal
	schema  query.Schema
	retain  uint64
	log     *zap.Logger
	adding  sync.WaitGroup

	mu            sync.Mutex // guards all below, and keeps numbers and times in the journal's order
	closed        bool
	marks         []mark // never empty; the first is the oldest row that is retained
	next, durable int64
	time          int64
	grown         chan struct{} // closed and made anew when durable grows
}

func openTail(ctx context.Context, dir string, d query.Definition, log *zap.Logger) (*tail, error) {
	j, err := journal.Open(dir, journal.Options{FileSize: min(d.RetainMB<<20/4, journal.DefaultFileSize)}, log)
	if err != nil {
		return nil, err
	}
	t := &tail{journal: j, schema: d.Schema, retain: uint64(d.RetainMB) << 20, log: log, grown: make(chan struct{})}
	for r, err := range j.Read(0) {
		if damage, ok := errors.AsType[*journal.DamageError](err); ok {
			log.Error("rows of a stream are lost", zap.Error(err))
			// If no batch follows, nothing says how many they were, and no number may be given twice. A row has four bytes or more.
			t.next = max(t.next, int64(damage.Tag)) + int64(damage.End-damage.Start)/4
			continue
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return nil, errors.Join(err, j.Close(ctx))
		}
		at, lines := unpack(r.Body)
		t.note(mark{int64(r.Tag), r.Position})
		t.time, t.next = at, int64(r.Tag)+int64(bytes.Count(lines, []byte("\n")))
	}
	t.durable = t.next
	t.note(mark{t.next, j.End()})
	return t, nil
}

func unpack(body []byte) (at int64, lines []byte) {
	if len(body) < 8 {
		return 0, nil
	}
	return int64(binary.LittleEndian.Uint64(body)), body[8:]
}

// note takes a place up to which all is durable, and lets go of what is too old then. The caller holds mu.
func (t *tail) note(m mark) {
	if len(t.marks) == 0 || m.position-t.marks[len(t.marks)-1].position >= t.retain/marksKept {
		t.marks = append(t.marks, m)
	}
	for len(t.marks) > 1 && m.position-t.marks[1].position >= t.retain {
		t.marks = t.marks[1:]
	}
}

// add returns when the rows are durable. Only then do subscribers see them, so a number never comes to name another row.
func (t *tail) add(ctx context.Context, rows []json.RawMessage) error {
	body := new([8]byte)[:]
	for i, row := range rows {
		if i == batchRows || len(body) > 8+batchBytes+i {
			return refusef("a batch has at most %d rows and %d bytes", batchRows, batchBytes)
		}
		if err := checkRow(t.schema, row); err != nil {
			return err
		}
		body = append(append(body, row...), '\n') // it came within a line, so it has no such byte
	}
	end, err := t.write(body, len(rows))
	if err != nil {
		return err
	}
	defer t.adding.Done()
	if err := t.journal.Sync(ctx, end.position); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if end.row > t.durable {
		close(t.grown)
		t.durable, t.grown = end.row, make(chan struct{})
		t.note(end)
	}
	return t.journal.Truncate(t.marks[0].position)
}

func checkRow(schema query.Schema, row json.RawMessage) error {
	if len(row) > MaxRow {
		return refusef("a row of %d bytes, at most %d", len(row), MaxRow)
	}
	if _, err := schema.Decode(row); err != nil {
		return refusedError{err}
	}
	return nil
}

func (t *tail) write(body []byte, rows int) (end mark, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return end, errClosed
	}
	t.time = max(t.time, time.Now().UnixMilli())
	binary.LittleEndian.PutUint64(body, uint64(t.time))
	if _, end.position, err = t.journal.Append(uint64(t.next), body); err != nil {
		return end, err
	}
	t.adding.Add(1)
	t.next += int64(rows)
	end.row = t.next
	return end, nil
}

// extent is what a tail has at one moment: the rows from first on and before end. No later row will have a time before now.
type extent struct {
	first, end, now int64
	grown           <-chan struct{}
}

func (t *tail) extent() extent {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := extent{first: t.marks[0].row, end: t.durable, grown: t.grown}
	if t.durable == t.next {
		t.time = max(t.time, time.Now().UnixMilli())
		e.now = t.time
	}
	return e
}

// seek moves a mark up to the best that is known for its row, or for the oldest row if that is gone.
func (t *tail) seek(m mark) mark {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.marks[max(0, sort.Search(len(t.marks), func(i int) bool { return t.marks[i].row > m.row })-1)]
	return mark{max(m.row, known.row), max(m.position, known.position)}
}

// read gives about a batch of the rows from a mark on and before an extent's end, where to go on, and the time of the last.
// Rows that are gone are passed.
func (t *tail) read(from mark, end int64) (rows []query.Row, next mark, at int64, err error) {
	next, size := t.seek(from), 0
	for r, err := range t.journal.Read(next.position) {
		if damage, ok := errors.AsType[*journal.DamageError](err); ok {
			t.log.Error("rows of a stream are lost", zap.Error(damage))
			continue
		}
		if err != nil && t.seek(next).row > next.row { // its file went meanwhile
			return rows, next, at, nil
		}
		if err != nil {
			return nil, from, 0, err
		}
		number := int64(r.Tag)
		if number >= end {
			break
		}
		var lines []byte
		at, lines = unpack(r.Body)
		for text := range bytes.Lines(lines) {
			if number >= next.row {
				values, err := t.schema.Decode(text)
				if err != nil {
					return nil, from, 0, fmt.Errorf("row %d: %w", number, err)
				}
				rows, size = append(rows, append(values, number, at)), size+len(text)
			}
			number++
		}
		if next = (mark{max(next.row, number), r.End}); len(rows) >= batchRows || size >= batchBytes {
			return rows, next, at, nil
		}
	}
	return rows, mark{max(next.row, end), next.position}, at, nil
}

func (t *tail) close(ctx context.Context) error {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.adding.Wait()
	return t.journal.Close(ctx)
}
