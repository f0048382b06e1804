// SPDX-License-Identifier: Apache-2.0

package kafkaspout

// This file emits records, and follows their acks and failures.
//
// Each partition has a window: its records in order, from the oldest one that is not acked. Only the offset before the window is committed,
// so a crash repeats tuples but loses none. A failed record stays in the window and is emitted again from memory, also if the window is full.

import (
	"container/heap"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gust-stream/gust/internal/kafkaclient"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/multilang/component"
)

const (
	// burst is the number of records that one call of Next handles. The worker checks topology.max.spout.pending between calls.
	burst = 16
	// A failed tuple waits for firstDelay, and twice as long after each further failure, up to maxDelay.
	firstDelay, maxDelay = 10 * time.Millisecond, 10 * time.Second
	// commitEvery is short, because the records that were acked since the last commit count twice after a crash.
	commitEvery = 100 * time.Millisecond
	// restartAfter is the pause after a session has failed.
	restartAfter = 2 * time.Second
)

type spout struct {
	Config

	// The task is number index of count.
	index, count  uint64
	discoverEvery time.Duration
	// original has the partitions that existed at the start. Only the current session's goroutine uses it.
	original map[kafkaclient.Partition]kafkaclient.TopicID

	out        *component.SpoutOutput
	session    *session
	restartAt  time.Time
	partitions []*partition
	turn       int
	// pending has the emitted records by their tuple IDs, which are numbers because they may pass through JSON.
	pending map[int64]*entry
	lastID  int64
	retries retries
}

type partition struct {
	queue *kafkaclient.Queue
	// fetched has the records that were taken from the queue and not emitted yet.
	fetched []*kgo.Record
	window  []*entry
}

// entry is a record in a window. Its record is nil once it is done.
type entry struct {
	partition *partition
	record    *kgo.Record
	offset    int64
	epoch     int32
	failures  int
	due       time.Time
}

func newSpout(c Config) *spout {
	return &spout{Config: c, discoverEvery: 10 * time.Second, pending: map[int64]*entry{}}
}

func (s *spout) Open(ctx *component.Context, out *component.SpoutOutput) (err error) {
	s.out, s.count = out, 1
	for task, id := range ctx.Tasks {
		if id == ctx.Component && task != ctx.Task {
			if s.count++; task < ctx.Task {
				s.index++
			}
		}
	}
	s.session, err = s.startSession()
	return err
}

func (s *spout) Next(*component.SpoutOutput) (err error) {
	if s.session == nil {
		if time.Now().Before(s.restartAt) {
			return nil
		}
		s.restartAt = time.Now().Add(restartAfter)
		if s.session, err = s.startSession(); err != nil {
			return err
		}
	}
	select {
	case p := <-s.session.found:
		s.partitions = append(s.partitions, p)
	default:
	}
	select {
	case err := <-s.session.problems:
		s.out.Report(err)
	default:
	}
	room := burst
	for ; room > 0 && len(s.retries) > 0 && !time.Now().Before(s.retries[0].due); room-- {
		e := s.retries[0]
		heap.Pop(&s.retries)
		s.emit(e)
	}
	for i := 0; i < len(s.partitions) && room > 0; i++ {
		s.turn = (s.turn + 1) % len(s.partitions)
		if room, err = s.read(s.partitions[s.turn], room); err != nil {
			s.endSession()
			return err
		}
	}
	return nil
}

// read emits up to room records of a partition, and returns the room that is left.
func (s *spout) read(p *partition, room int) (_ int, err error) {
	for ; room > 0 && len(p.window) < s.MaxUncommitted; room-- {
		if len(p.fetched) == 0 {
			if p.fetched, err = p.queue.Take(); len(p.fetched) == 0 {
				return room, err
			}
		}
		e := &entry{partition: p, record: p.fetched[0], offset: p.fetched[0].Offset, epoch: p.fetched[0].LeaderEpoch}
		p.fetched, p.window = p.fetched[1:], append(p.window, e)
		if e.record.Attrs.IsControl() || s.SkipTombstones && e.record.Value == nil {
			e.finish()
		} else {
			s.emit(e)
		}
	}
	return room, nil
}

func (s *spout) emit(e *entry) {
	r := e.record
	record := Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Time: r.Timestamp, Key: r.Key, Value: r.Value}
	for _, header := range r.Headers {
		record.Headers = append(record.Headers, Header(header))
	}
	values, err := s.valuesOf(record)
	if err == nil && values == nil {
		e.finish()
		return
	}
	if err == nil {
		s.lastID++
		s.pending[s.lastID] = e
		if err = s.out.Emit(s.lastID, values...); err == nil {
			return
		}
		delete(s.pending, s.lastID)
	}
	s.out.Report(fmt.Errorf("offset %d of %s-%d: %w", r.Offset, r.Topic, r.Partition, err))
	s.retry(e)
}

// valuesOf turns a panic into an error, because the record would otherwise stay in its window without being pending.
func (s *spout) valuesOf(r Record) (values []any, err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("panic in Values: %v", reason)
		}
	}()
	return s.Values(r)
}

func (s *spout) retry(e *entry) {
	if e.failures++; s.MaxRetries > 0 && e.failures > s.MaxRetries {
		s.out.Report(fmt.Errorf("giving up offset %d of %s-%d after %d failures", e.offset, e.record.Topic, e.record.Partition, e.failures))
		e.finish()
		return
	}
	e.due = time.Now().Add(backoff.Delay(firstDelay, maxDelay, e.failures-1))
	heap.Push(&s.retries, e)
}

// finish marks the record as done, and moves the window past the records that are.
func (e *entry) finish() {
	p := e.partition
	e.record = nil
	var last *entry
	for len(p.window) > 0 && p.window[0].record == nil {
		last = p.window[0]
		p.window[0], p.window = nil, p.window[1:]
	}
	if last != nil {
		p.queue.Commit(last.offset+1, last.epoch)
	}
}

// take removes and returns the pending record of a tuple. It returns nil for a tuple of an earlier session.
func (s *spout) take(id any) *entry {
	number, _ := id.(int64)
	if float, ok := id.(float64); ok {
		number = int64(float)
	}
	e := s.pending[number]
	delete(s.pending, number)
	return e
}

func (s *spout) Ack(id any) {
	if e := s.take(id); e != nil {
		e.finish()
	}
}

func (s *spout) Fail(id any) {
	if e := s.take(id); e != nil {
		s.retry(e)
	}
}

// endSession commits what is acked, and forgets the rest.
func (s *spout) endSession() {
	s.session.stop()
	s.session, s.partitions, s.retries, s.restartAt = nil, nil, nil, time.Now().Add(restartAfter)
	clear(s.pending)
}

// Close returns an error if the last commit fails, because no further call of Next would report that.
func (s *spout) Close() error {
	if s.session == nil {
		return nil
	}
	problems := s.session.problems
	for len(problems) > 0 {
		<-problems //nolint:errcheck // An older problem could leave no room for the last one.
	}
	s.endSession()
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("the position was not stored, so the last records may count twice: %w", <-problems)
}

// retries is a heap of the failed records, with the one that is due first on top.
type retries []*entry

func (r *retries) Len() int           { return len(*r) }
func (r *retries) Less(i, j int) bool { return (*r)[i].due.Before((*r)[j].due) }
func (r *retries) Swap(i, j int)      { (*r)[i], (*r)[j] = (*r)[j], (*r)[i] }
func (r *retries) Push(e any)         { *r = append(*r, e.(*entry)) } //nolint:errcheck // only entries are pushed

func (r *retries) Pop() any {
	last := len(*r) - 1
	e := (*r)[last]
	(*r)[last], *r = nil, (*r)[:last]
	return e
}
