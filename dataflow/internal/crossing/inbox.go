// SPDX-License-Identifier: Apache-2.0

package crossing

// This file implements the receiving end of an edge.
//
// A step reads whole entries, so a snapshot's position, format and finished times agree with the records before its barrier. The entries
// that wait in memory belong to one connection, and the next connection begins at the position that has been read. Connections and
// acknowledgements need no step, so they go on while the task is paused.
//
// The task states only what the tags have said. It is never idle and never pauses for being ahead of another site.
//
// The state has these keys:
//
//	'h'  the position, the finished times and the format
//	'r'  an empty value, while the inbox is returning after its removal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

const returningKey = 'r'

// Reader decodes a batch and emits its records. It returns their number.
type Reader func(batch []byte) (records int, err error)

// Inbox is the first operator of the stage at which an edge ends. Its methods are those of graph.Operator and End.
type Inbox struct {
	context   graph.Context
	edge      Edge
	readerFor func(format string) Reader
	detach    func()
	window    int64

	// finished and format are what the entries so far have said, and reached is what the last tag before the end has.
	finished, reached progress.Ranges
	format            string
	// reader is nil if this build cannot read the format. blocked says that the next entry has it.
	reader  Reader
	blocked bool
	// sealed is the position in the last snapshot, and saved that snapshot's value.
	sealed   position
	saved    []byte
	received int64
	// marked says that the state has returningKey. warning says, since warnedAt, why the edge could not continue exactly.
	marked   bool
	warning  string
	warnedAt time.Time

	mu              sync.Mutex // guards the fields below
	read, committed position
	// conn is the current connection or nil, and welcome says that the outbox has accepted it.
	conn    Conn
	welcome bool
	// queue has the entries that follow read, with queued bytes. told is the number of bytes that the outbox knows to have been read.
	queue        [][]byte
	queued, told int64
	// refusal is the outbox's last answer, if that was no welcome, and trouble says why the last connection has failed.
	refusal, trouble string
	// returning is set from the return after a removal until the first welcome. beginning is where the outbox has told the inbox to start.
	returning bool
	beginning *position
}

// NewInbox returns the inbox of one task. readerFor returns nil for a format that this build cannot read.
func NewInbox(c graph.Context, edge Edge, readerFor func(format string) Reader) *Inbox {
	return &Inbox{context: c, edge: edge, readerFor: readerFor, window: min(edge.share(c), max(maxWindow/int64(c.Task().Tasks), entryBytes))}
}

// Open restores the position, and begins to connect.
func (in *Inbox) Open(ctx context.Context) error {
	network, err := networkOf(ctx)
	if err != nil {
		return err
	}
	value, found, err := in.context.State().Get(nil, []byte{headKey})
	if err != nil {
		return fmt.Errorf("read the position of the inbox: %w", err)
	}
	if found {
		r := reader{data: value}
		if in.read, in.finished, in.format = r.position(), r.ranges(), string(r.rest()); r.bad {
			return fmt.Errorf("%w: the position of the inbox is damaged", engine.ErrHalted)
		}
		in.committed, in.sealed, in.saved, in.reader = in.read, in.read, value, in.readerFor(in.format)
	}
	if err := in.arrive(found); err != nil {
		return err
	}
	in.detach = network.Fetch(Lane{in.edge.Outbox, in.context.Task().Index}, in)
	return nil
}

// Process is never called.
func (*Inbox) Process(int, graph.Batch) error { return nil }

// Step reads entries until it has read enough for one turn.
func (in *Inbox) Step(progress.Ranges) (graph.Status, error) {
	if returning := in.restart(); returning {
		return graph.Status{}, nil
	}
	budget := entryBytes
	for budget > 0 {
		entry, number := in.next()
		if entry == nil {
			break
		}
		if err := in.apply(&reader{data: entry}); err != nil {
			return graph.Status{}, fmt.Errorf("read entry %d of site %s: %w", number, in.edge.From, err)
		}
		budget -= len(entry)
	}
	return graph.Status{Finished: in.finished, Reached: in.reached, More: budget <= 0}, nil
}

// next takes the next entry and counts it as read. It returns nil if there is none that this build can read.
func (in *Inbox) next() (entry []byte, number int64) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.queue) == 0 {
		return nil, 0
	}
	if entry = in.queue[0]; entry[0] == entryBatches && in.reader == nil {
		if !in.blocked {
			in.context.Log().Warn("waiting at an entry of another site that this build cannot read", zap.String("reason", in.mismatch()))
		}
		in.blocked = true
		return nil, 0
	}
	in.queue[0], in.blocked = nil, false
	in.queue, in.queued, in.read = in.queue[1:], in.queued-int64(len(entry)), in.read.after(entry)
	if in.read.bytes-in.told >= in.window/4 {
		in.tell()
	}
	return entry, in.read.entries
}

func (in *Inbox) mismatch() string {
	return fmt.Sprintf("entry %d of site %s has %.200s, but this build in site %s reads %.200s",
		in.read.entries+1, in.edge.From, in.format, in.edge.To, in.edge.Format)
}

func (in *Inbox) apply(r *reader) error {
	switch r.kind() {
	case entryFormat:
		in.format = string(r.rest())
		in.reader = in.readerFor(in.format)
	case entryTag:
		if in.finished = in.finished.Union(r.ranges()); !in.finished.IsAll() {
			in.reached = in.finished
		}
	case entryBatches:
		for len(r.data) > 0 {
			batch := r.take(r.count())
			if r.bad {
				break
			}
			records, err := in.reader(batch)
			if err != nil {
				return err
			}
			in.received += int64(records)
		}
	default:
		r.fail()
	}
	if err := r.end(); err != nil {
		return fmt.Errorf("%w: %w", engine.ErrHalted, err)
	}
	return nil
}

// tell sends the outbox what has been committed and read. The caller holds mu.
func (in *Inbox) tell() {
	if in.conn != nil {
		in.told = in.read.bytes
		in.conn.Send(appendCount(in.committed.append([]byte{frameAck}), in.told))
	}
}

// Snapshot stores the position.
func (in *Inbox) Snapshot(_ int64, changes *stateapi.Batch) error {
	in.mu.Lock()
	in.sealed = in.read
	returning := in.returning
	in.mu.Unlock()
	if returning && !in.marked {
		changes.Put([]byte{returningKey}, nil)
	} else if in.marked && !returning {
		changes.Delete([]byte{returningKey})
	}
	in.marked = returning
	if value := append(in.finished.Append(in.sealed.append(nil)), in.format...); !bytes.Equal(value, in.saved) {
		in.saved = value
		changes.Put([]byte{headKey}, value)
	}
	return nil
}

// Committed acknowledges the position of the last snapshot.
func (in *Inbox) Committed(int64) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.committed != in.sealed {
		in.committed = in.sealed
		in.tell()
	}
	return nil
}

// Describe reports the sending site as a split.
func (in *Inbox) Describe(into *graph.Report) {
	in.mu.Lock()
	defer in.mu.Unlock()
	b := &graph.BorderReport{Bytes: in.read.bytes, Connected: in.welcome}
	switch {
	case in.refusal != "":
		b.Halted, b.Reason = true, in.refusal
	case in.blocked:
		b.Halted, b.Reason = true, in.mismatch()
	case !in.welcome:
		b.Reason = in.trouble
	}
	split := graph.Split{ID: in.edge.From, Frontier: in.finished.Frontier(), Backlog: -1, Ended: in.finished.IsAll()}
	if task := in.context.Task(); task.Tasks > 1 {
		split.ID = fmt.Sprintf("%s/%d", in.edge.From, task.Index)
	}
	into.Warning = in.currentWarning()
	into.In, into.Cached, into.Border, into.Splits = in.received, in.queued, b, []graph.Split{split}
}

// Close ends the connection.
func (in *Inbox) Close() error {
	if in.detach != nil {
		in.detach()
	}
	return nil
}

// Connected asks for the entries that follow those which have been read, and repeats the last acknowledgement.
func (in *Inbox) Connected(c Conn) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.conn != nil {
		in.conn.Close()
	}
	in.conn = c
	in.greet()
}

// greet sends the positions, and forgets what an earlier greeting has brought. The caller holds mu.
func (in *Inbox) greet() {
	in.welcome = false
	in.beginning = nil
	in.queue = nil
	in.queued = 0
	in.told = in.read.bytes
	kind := byte(frameHello)
	if in.returning {
		kind = frameReturn
	}
	in.conn.Send(appendCount(in.read.append(in.committed.append([]byte{kind})), in.window))
}

// Disconnected notes why the edge has no connection.
func (in *Inbox) Disconnected(c Conn, cause error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.conn == c {
		in.conn, in.welcome, in.trouble = nil, false, fmt.Sprintf("%.*v", maxReason, cause)
	}
}

// Receive queues an entry, or takes in the outbox's answer.
func (in *Inbox) Receive(c Conn, frame []byte) error {
	return deliver(in.context, &in.mu, c, frame, in.receive)
}

func (in *Inbox) receive(c Conn, r *reader) (step bool, err error) {
	switch kind := r.kind(); {
	case c != in.conn:
		return false, errors.New("the connection has been replaced")
	case kind == frameWelcome && !in.welcome:
		step = in.returning // It may now state its progress.
		in.welcome = true
		in.refusal = ""
		in.returning = false
		in.beginning = nil
		return step, r.end()
	case kind == frameStart && !in.welcome:
		start := r.position()
		if r.end() != nil || start.bytes != 0 {
			return false, errMalformed
		}
		in.beginning = &start
		return true, nil
	case kind == frameRefusal && !in.welcome:
		refusal := fmt.Sprintf("%.*s", maxReason, r.rest())
		if in.refusal == "" {
			in.context.Log().Error("the edge from another site has halted", zap.String("site", in.edge.From), zap.String("reason", refusal))
		}
		in.refusal = refusal
		return false, fmt.Errorf("the outbox refuses: %s", refusal)
	case kind == frameEntry && in.welcome && len(r.data) > 0 && len(r.data) <= maxEntry && in.queued < in.window:
		in.queue, in.queued = append(in.queue, r.data), in.queued+int64(len(r.data))
		return true, nil
	}
	return false, errMalformed
}
