// SPDX-License-Identifier: Apache-2.0

package crossing

// This file implements the sending end of an edge.
//
// The invariant is that deleted <= acknowledged <= sent <= committed <= sealed <= appended. An entry leaves the task only once the task's own
// store has committed it, so no rollback takes back what the other site has seen. It is deleted only once the other site has committed it.
// A rollback can undo a deletion, and the next connection then repeats the acknowledgement.
//
// The state has these keys:
//
//	'h'         the mark of the last deleted entry, the times of the last tag, and the last format
//	'e' number  the mark of an entry, and the entry; the number has 8 big-endian bytes

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

const headKey, entryPrefix = 'h', 'e'

func entryKey(number int64) []byte {
	return binary.BigEndian.AppendUint64([]byte{entryPrefix}, uint64(number))
}

// mark is a position with the number of records before it.
type mark struct {
	position
	records int64
}

func (m mark) append(dst []byte) []byte { return appendCount(m.position.append(dst), m.records) }

func (r *reader) mark() mark { return mark{r.position(), r.count()} }

// Edge is what both ends of an edge are built with.
type Edge struct {
	*graph.Border
	// Format describes the encoding and the meaning of the batches.
	Format string
	// Limit is the number of unacknowledged bytes at which the outbox is full. Its tasks have equal shares of it.
	Limit int64
}

func (e *Edge) share(c graph.Context) int64 { return max(e.Limit/int64(c.Task().Tasks), 1) }

// Outbox is the first operator of the stage at which an edge begins. Its methods are those of graph.Operator and End.
type Outbox struct {
	context graph.Context
	edge    Edge
	detach  func()

	// filling is the entry that takes batches, with filled records. unsaved has the entries since the last snapshot.
	filling []byte
	filled  int64
	unsaved [][]byte
	dirty   int64
	// finished is the last argument of Step, and tagged and format are what the entries so far have said.
	finished, tagged progress.Ranges
	format           string
	// deleted and sealed are the numbers of the last entries that a snapshot has deleted and stored, and head is its value of headKey.
	deleted, sealed int64
	head            []byte
	received        int64
	buffer          []byte

	mu sync.Mutex // guards the fields below
	// marks begins with the last acknowledged entry, and ends with the last appended one.
	marks     []mark
	committed int64
	// conn is the last connection that was welcome, or nil. It has been sent the entries up to sent, and may be sent more until their
	// bytes are window beyond read.
	conn               Conn
	sent, read, window int64
	// refusal says why the last connection was not welcome.
	refusal string
}

// NewOutbox returns the outbox of one task. It opens nothing.
func NewOutbox(c graph.Context, edge Edge) *Outbox {
	return &Outbox{context: c, edge: edge, marks: []mark{{position: beginning(c.Task())}}}
}

// Open restores the entries' marks, and begins to serve.
func (o *Outbox) Open(ctx context.Context) error {
	network, err := networkOf(ctx)
	if err != nil {
		return err
	}
	if err := o.restore(); err != nil {
		return err
	}
	o.detach = network.Serve(Lane{o.edge.Outbox, o.context.Task().Index}, o)
	return nil
}

func (o *Outbox) restore() error {
	err := o.context.State().Each(func(key, value []byte) error {
		r := reader{data: value}
		if m := r.mark(); len(key) == 1 && key[0] == headKey {
			o.marks[0], o.tagged, o.format, o.head = m, r.ranges(), string(r.rest()), bytes.Clone(value)
		} else if o.marks = append(o.marks, m); !bytes.Equal(key, entryKey(m.entries)) {
			r.fail()
		}
		if r.bad {
			return fmt.Errorf("%w: the state entry %.32x is damaged", engine.ErrHalted, key)
		}
		return nil
	})
	if err != nil {
		return err
	}
	slices.SortFunc(o.marks[1:], func(a, b mark) int { return cmp.Compare(a.entries, b.entries) })
	o.deleted = o.marks[0].entries
	for i, m := range o.marks {
		if want := o.deleted + int64(i); m.entries != want {
			return fmt.Errorf("%w: the outbox lacks entry %d; state has been lost", engine.ErrHalted, want)
		}
	}
	o.sealed = o.last().entries
	o.committed = o.sealed
	return nil
}

func (o *Outbox) last() mark { return o.marks[len(o.marks)-1] }

// at returns the mark of an entry that has not been acknowledged, or of the last one that has.
func (o *Outbox) at(number int64) mark { return o.marks[number-o.marks[0].entries] }

// Process adds a batch to the open entry. It does so even if the outbox is full, because barriers would otherwise wait behind the batch.
func (o *Outbox) Process(_ int, batch graph.Batch) (err error) {
	if o.format != o.edge.Format {
		o.format = o.edge.Format
		o.add(append([]byte{entryFormat}, o.format...), 0)
	}
	if o.buffer, err = batch.Append(o.buffer[:0]); err != nil {
		return fmt.Errorf("encode records for site %s: %w", o.edge.To, err)
	}
	if len(o.buffer) > maxEntry-2*entryBytes {
		return fmt.Errorf("%w: a record for site %s has about %d MiB, but must have less than %d MiB", engine.ErrHalted, o.edge.To, len(o.buffer)>>20, maxEntry>>20)
	}
	if o.filling == nil {
		o.filling = []byte{entryBatches}
	}
	o.filling = append(appendCount(o.filling, int64(len(o.buffer))), o.buffer...)
	o.filled, o.received = o.filled+int64(batch.Len()), o.received+int64(batch.Len())
	if len(o.filling) >= entryBytes {
		o.closeEntry()
	}
	return nil
}

func (o *Outbox) closeEntry() {
	if o.filling != nil {
		o.add(o.filling, o.filled)
		o.filling, o.filled = nil, 0
	}
}

func (o *Outbox) add(entry []byte, records int64) {
	o.unsaved, o.dirty = append(o.unsaved, entry), o.dirty+int64(len(entry))
	o.mu.Lock()
	defer o.mu.Unlock()
	last := o.last()
	o.marks = append(o.marks, mark{last.after(entry), last.records + records})
}

// Step sends the committed entries for which the inbox has room.
func (o *Outbox) Step(finished progress.Ranges) (graph.Status, error) {
	o.finished = finished
	o.mu.Lock()
	defer o.mu.Unlock()
	for ; o.conn != nil && o.sent < o.committed && o.at(o.sent).bytes-o.read < o.window; o.sent++ {
		value, found, err := o.context.State().Get(o.buffer[:0], entryKey(o.sent+1))
		if err != nil {
			return graph.Status{}, fmt.Errorf("read entry %d of the outbox: %w", o.sent+1, err)
		}
		r := reader{data: value}
		if o.buffer = value; !found || r.mark() != o.at(o.sent+1) {
			return graph.Status{}, fmt.Errorf("%w: entry %d of the outbox is missing or damaged", engine.ErrHalted, o.sent+1)
		}
		o.conn.Send(append([]byte{frameEntry}, r.rest()...))
	}
	backlog := o.backlog()
	return graph.Status{
		Finished: finished, Dirty: o.dirty + int64(len(o.filling)),
		Full: backlog >= o.edge.share(o.context), Undelivered: backlog > 0 || !o.tagged.Includes(finished),
		Urgent: finished.IsAll() && !o.tagged.IsAll(),
	}, nil
}

// backlog returns the bytes that have not been acknowledged.
func (o *Outbox) backlog() int64 { return o.last().bytes - o.marks[0].bytes + int64(len(o.filling)) }

// Snapshot stores the new entries, with a tag after them, and deletes the acknowledged ones.
func (o *Outbox) Snapshot(_ int64, changes *stateapi.Batch) error {
	o.closeEntry()
	if !o.tagged.Includes(o.finished) {
		o.tagged = o.tagged.Union(o.finished)
		o.add(o.tagged.Append([]byte{entryTag}), 0)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, entry := range o.unsaved {
		o.sealed++
		o.buffer = append(o.at(o.sealed).append(o.buffer[:0]), entry...)
		changes.Put(entryKey(o.sealed), o.buffer)
	}
	o.unsaved, o.dirty = nil, 0
	for o.deleted < o.marks[0].entries {
		o.deleted++
		changes.Delete(entryKey(o.deleted))
	}
	if head := append(o.tagged.Append(o.marks[0].append(nil)), o.format...); !bytes.Equal(head, o.head) {
		o.head = head
		changes.Put([]byte{headKey}, head)
	}
	return nil
}

// Committed lets the next step send the entries of the last snapshot.
func (o *Outbox) Committed(int64) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.committed = o.sealed
	return nil
}

// Describe reports the backlog.
func (o *Outbox) Describe(into *graph.Report) {
	o.mu.Lock()
	defer o.mu.Unlock()
	into.In, into.Out, into.Cached = o.received, o.received, o.dirty+int64(len(o.filling))
	into.Border = &graph.BorderReport{
		Bytes: o.marks[0].bytes, BacklogBytes: o.backlog(), BacklogRecords: o.last().records - o.marks[0].records + o.filled,
		Full: o.backlog() >= o.edge.share(o.context), Connected: o.conn != nil, Halted: o.refusal != "", Reason: o.refusal,
	}
}

// Close stops serving, and logs the records that stay in the state.
func (o *Outbox) Close() error {
	if o.detach == nil {
		return nil
	}
	o.detach()
	o.mu.Lock()
	defer o.mu.Unlock()
	if first, last := o.marks[0], o.at(o.committed); last.records > first.records {
		o.context.Log().Warn("closing an outbox with records that the other site has not acknowledged; they stay in its state, and are sent when it runs again",
			zap.String("site", o.edge.To), zap.Int64("records", last.records-first.records), zap.Int64("bytes", last.bytes-first.bytes))
	}
	return nil
}

// Connected does nothing, because the inbox speaks first.
func (*Outbox) Connected(Conn) {}

// Disconnected stops sending on c.
func (o *Outbox) Disconnected(c Conn, _ error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.conn == c {
		o.conn = nil
	}
}

// Receive takes in the inbox's positions.
func (o *Outbox) Receive(c Conn, frame []byte) error {
	return deliver(o.context, &o.mu, c, frame, o.receive)
}

func (o *Outbox) receive(c Conn, r *reader) (step bool, err error) {
	switch kind, committed := r.kind(), r.position(); kind {
	case frameHello, frameReturn:
		next, window := r.position(), r.count()
		if r.end() != nil || next.entries < committed.entries {
			return false, errMalformed
		}
		if refusal := cmp.Or(o.verify(committed), o.verify(next)); refusal != "" {
			if o.mayRestart(next, kind == frameReturn) {
				c.Send(o.marks[0].position.append([]byte{frameStart}))
				return false, nil
			}
			if o.conn == nil { // Otherwise the caller is probably a process that has been replaced.
				o.refusal = refusal
			}
			c.Send(append([]byte{frameRefusal}, refusal...))
			return false, nil
		}
		o.refusal = ""
		if o.conn != nil && o.conn != c {
			o.conn.Close()
		}
		o.conn, o.sent, o.read, o.window = c, next.entries, next.bytes, min(window, maxWindow)
		c.Send([]byte{frameWelcome})
		o.acknowledge(committed)
	case frameAck:
		read := r.count()
		if r.end() != nil {
			return false, errMalformed
		}
		if c != o.conn {
			return false, nil // It has been refused or replaced.
		}
		if committed.entries > o.sent || o.verify(committed) != "" || read > o.at(o.sent).bytes {
			return false, errors.New("the inbox has acknowledged entries that it was not sent")
		}
		o.read = read
		o.acknowledge(committed)
	default:
		return false, errMalformed
	}
	return true, nil
}

func (o *Outbox) acknowledge(p position) { o.marks = o.marks[p.entries-o.marks[0].entries:] }

// verify says why a position of the inbox is not one from which the outbox can continue, or returns "".
func (o *Outbox) verify(p position) string {
	const text = "site %s is at %v, but site %s %s %v; site %s has lost state, or was restored from an export"
	from, to := o.edge.From, o.edge.To
	switch {
	case p.entries < o.marks[0].entries:
		return fmt.Sprintf(text, to, p, from, "has deleted everything up to", o.marks[0].position, to)
	case p.entries > o.committed:
		return fmt.Sprintf(text, to, p, from, "has written only up to", o.at(o.committed).position, from)
	case p != o.at(p.entries).position:
		return fmt.Sprintf(text, to, p, from, "has another history, with", o.at(p.entries).position, from)
	}
	return ""
}
