// SPDX-License-Identifier: Apache-2.0

// This file stores the newest rows of a stream on disk, and finds them by number.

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

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/stateapi/journal"
)

// marksKept is the approximate size of a row log's sparse index. Batches between two marks are found by reading.
const marksKept = 1024

var errClosed = errors.New("the stream is closed")

// mark is an index entry: the rows from this number on lie at or after this position in the journal.
type mark struct {
	row      int64
	position uint64
}

// rowLog is a journal of batches. A record's tag is the number of its first row. Its body is the time in milliseconds (i64,
// little-endian), followed by one line for each row.
type rowLog struct {
	journal *journal.Journal
	schema  query.Schema
	retain  uint64
	log     *zap.Logger
	adding  sync.WaitGroup
	// mirror is nil unless the site has standby gateways.
	mirror *mirror.Item

	mu            sync.Mutex // guards the fields below, and keeps numbers and times in the journal's order
	closed        bool
	marks         []mark        // never empty; the first is the oldest row that is retained
	next, durable int64         // number of the next row to be written, and of the first that is not synced
	time          int64         // lower bound for the time of the next batch
	grown         chan struct{} // closed and replaced when durable grows
}

func fileSize(d query.Definition) int64 { return min(d.RetainMB<<20/4, journal.DefaultFileSize) }

func openRowLog(ctx context.Context, dir string, d query.Definition, log *zap.Logger) (*rowLog, error) {
	j, err := journal.Open(dir, journal.Options{FileSize: fileSize(d)}, log)
	if err != nil {
		return nil, err
	}
	t := &rowLog{journal: j, schema: d.Schema, retain: uint64(d.RetainMB) << 20, log: log, grown: make(chan struct{})}
	for r, err := range j.Read(0) {
		if damage, ok := errors.AsType[*journal.DamageError](err); ok {
			log.Error("journal of a named stream is damaged; the rows in the damaged part are lost", zap.Error(err))
			// If no batch follows, the number of lost rows is unknown. No row number may be used twice, so skip as many as
			// could fit, at four bytes or more for each row.
			t.next = max(t.next, int64(damage.Tag)) + int64(damage.End-damage.Start)/4
			continue
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return nil, errors.Join(err, j.Close(ctx))
		}
		at, lines := unpack(r.Body)
		t.note(mark{int64(r.Tag), r.Position})
		t.time = at
		t.next = int64(r.Tag) + int64(bytes.Count(lines, []byte("\n")))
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

// note records a position up to which the journal is durable, and drops the marks that fall outside the retention limit.
// The caller holds mu.
func (t *rowLog) note(m mark) {
	if len(t.marks) == 0 || m.position-t.marks[len(t.marks)-1].position >= t.retain/marksKept {
		t.marks = append(t.marks, m)
	}
	for len(t.marks) > 1 && m.position-t.marks[1].position >= t.retain {
		t.marks = t.marks[1:]
	}
}

// add appends rows, and returns when they are durable, also on the standby gateways. Subscribers see them only then, so a number
// that they have seen never refers to a different row after a crash or a failover.
func (t *rowLog) add(ctx context.Context, rows []json.RawMessage) error {
	body := new([8]byte)[:]
	for i, row := range rows {
		if i == batchRows || len(body) > 8+batchBytes+i {
			return refusef("a batch has at most %d rows and %d bytes", batchRows, batchBytes)
		}
		if err := checkRow(t.schema, row); err != nil {
			return err
		}
		body = append(append(body, row...), '\n') // The row arrived within one line, so it contains no newline.
	}
	end, err := t.write(body, len(rows))
	if err != nil {
		return err
	}
	err = t.journal.Sync(ctx, end.position)
	t.adding.Done() // Await may need the Hub's lock, which is held while the log is closed.
	if err != nil {
		return err
	}
	if err := t.mirror.Await(ctx); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return nil
	}
	if end.row > t.durable {
		close(t.grown)
		t.durable, t.grown = end.row, make(chan struct{})
		t.note(end)
	}
	return t.journal.Truncate(t.marks[0].position)
}

func checkRow(schema query.Schema, row json.RawMessage) error {
	if len(row) > MaxRow {
		return refusef("the row has %d bytes, but a row may have at most %d", len(row), MaxRow)
	}
	if _, err := schema.Decode(row); err != nil {
		return refusedError{err}
	}
	return nil
}

// write stamps a batch with its time and appends it to the journal. If it succeeds, the caller must call adding.Done.
func (t *rowLog) write(body []byte, rows int) (end mark, err error) {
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

// extent is a snapshot of a row log, which holds the rows from first up to but excluding end. No later row will have a time
// before now, which is 0 while a batch is being synced.
type extent struct {
	first, end, now int64
	grown           <-chan struct{}
}

func (t *rowLog) extent() extent {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := extent{first: t.marks[0].row, end: t.durable, grown: t.grown}
	if t.durable == t.next {
		t.time = max(t.time, time.Now().UnixMilli())
		e.now = t.time
	}
	return e
}

// seek advances a mark to the closest indexed position for its row. If that row is no longer retained, it advances to the
// oldest row.
func (t *rowLog) seek(m mark) mark {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.marks[max(0, sort.Search(len(t.marks), func(i int) bool { return t.marks[i].row > m.row })-1)]
	return mark{max(m.row, known.row), max(m.position, known.position)}
}

// read returns about one batch of the rows from a mark up to end, the mark from which to continue, and the time of the last
// batch read. It skips rows that are damaged or no longer retained.
func (t *rowLog) read(from mark, end int64) (rows []query.Row, next mark, at int64, err error) {
	next, size := t.seek(from), 0
	for r, err := range t.journal.Read(next.position) {
		if damage, ok := errors.AsType[*journal.DamageError](err); ok {
			t.log.Error("journal of a named stream is damaged; the rows in the damaged part are lost", zap.Error(damage))
			continue
		}
		if err != nil && t.seek(next).row > next.row { // Retention deleted the file during the read.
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
				rows = append(rows, append(values, number, at))
				size += len(text)
			}
			number++
		}
		next = (mark{max(next.row, number), r.End})
		if len(rows) >= batchRows || size >= batchBytes {
			return rows, next, at, nil
		}
	}
	return rows, mark{max(next.row, end), next.position}, at, nil
}

func (t *rowLog) close(ctx context.Context) error {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.mirror.Close()
	t.adding.Wait()
	return t.journal.Close(ctx)
}
