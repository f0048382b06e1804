// SPDX-License-Identifier: Apache-2.0

// This file implements the spout that subscribes to a named stream.

package stream

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/multilang/component"
)

const (
	// maxUnacked limits the number of rows that a task holds, and maxText the bytes of their strings. emitAtOnce limits the
	// rows that one call to Next emits.
	maxUnacked = 16 * batchRows
	maxText    = 64 << 20
	emitAtOnce = 32
)

// unacked is a row that has not been acked, with a cursor from which it would be delivered again.
type unacked struct {
	values []any
	from   Cursor
}

type spout struct {
	name     string
	wants    Subscription
	stop     context.CancelFunc
	fetching sync.WaitGroup
	wake     chan struct{}

	mu           sync.Mutex // guards the fields below
	rows         map[int64]unacked
	oldest, next int64   // all ids in rows are at least oldest and below next
	queue        []int64 // ids to emit, for the first time or after a failure
	text         int     // total bytes of the strings in rows
	cursor       Cursor
	fault        error // for Next to report
}

// NewSpout returns a spout that emits the rows of a stream, with the values of s.Fields. Its tasks divide the rows among
// themselves and replay those that fail. After a restart, they continue from the first row that was not acked. s.Name
// defaults to TOPOLOGY.COMPONENT.
func NewSpout(name string, s Subscription) component.Spout {
	// Ids start at a random value, so that an ack for an earlier run of the task matches no row.
	first := rand.Int64N(1 << 62)
	return &spout{
		name:   name,
		wants:  s,
		stop:   func() {},
		wake:   make(chan struct{}, 1),
		rows:   map[int64]unacked{},
		oldest: first,
		next:   first,
	}
}

func (s *spout) Open(at *component.Context, _ *component.SpoutOutput) error {
	wants := s.wants
	wants.Name = cmp.Or(wants.Name, config.Conf(at.Conf).String(config.TopologyName, "")+"."+at.Component)
	wants.Part, wants.Parts = 0, 1
	for task, of := range at.Tasks {
		if of == at.Component && task != at.Task {
			wants.Parts++
			if task < at.Task {
				wants.Part++
			}
		}
	}
	if wants.Parts > 1 {
		wants.Name += fmt.Sprintf(".%dof%d", wants.Part+1, wants.Parts)
	}
	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	s.fetching.Go(func() { s.fetch(ctx, NewClient(at.Conf).Subscribe(s.name, wants)) })
	return nil
}

// fetch pulls rows until ctx ends. It retries even after a refusal, because the grant may be given after the topology
// starts.
func (s *spout) fetch(ctx context.Context, sub *Subscriber) {
	defer sub.Close()
	for last := ""; ctx.Err() == nil; {
		var room int
		sub.Done, room = s.progress()
		if room == 0 {
			select {
			case <-s.wake:
				continue
			case <-ctx.Done():
			case <-time.After(pollTimeout):
			}
		}
		d, err := sub.Next(ctx, room)
		s.mu.Lock()
		if err == nil {
			s.keep(d)
		} else if err.Error() != last {
			s.fault = fmt.Errorf("subscribe to %s: %w", s.name, err)
		}
		s.mu.Unlock()
		last = fmt.Sprint(err)
	}
}

// keep queues the rows of a delivery. The caller holds mu.
func (s *spout) keep(d Delivery) {
	for _, values := range d.Rows {
		s.rows[s.next] = unacked{values, s.cursor}
		s.queue = append(s.queue, s.next)
		s.next++
		s.text += textOf(values)
	}
	s.cursor = d.Cursor
	if d.Missed > 0 {
		s.fault = fmt.Errorf("missed %d rows that %s no longer has", d.Missed, s.name)
	}
}

// progress returns the cursor before which all rows are acked, and the number of rows to request next.
func (s *spout) progress() (done Cursor, room int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hasRoom() {
		room = batchRows
	}
	for ; s.oldest < s.next; s.oldest++ {
		if row, ok := s.rows[s.oldest]; ok {
			return row.from, room
		}
	}
	return s.cursor, room
}

func (s *spout) hasRoom() bool {
	return len(s.queue) < batchRows && len(s.rows) < maxUnacked && s.text < maxText
}

func textOf(values []any) (n int) {
	for _, v := range values {
		text, _ := v.(string)
		n += len(text)
	}
	return n
}

func (s *spout) Next(out *component.SpoutOutput) error {
	for range emitAtOnce {
		id, values, err := s.pop()
		if values == nil {
			return err
		}
		// Emit is called without the lock, because in a topology without ackers it may call Ack at once.
		if err := out.Emit(id, values...); err != nil {
			s.Fail(id)
			return err
		}
	}
	return nil
}

// pop returns the next row to emit. The id is a string, because a multilang parent might round a large number.
func (s *spout) pop() (id string, values []any, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hasRoom() {
		select {
		case s.wake <- struct{}{}:
		default:
		}
	}
	err, s.fault = s.fault, nil
	if err != nil || len(s.queue) == 0 {
		return "", nil, err
	}
	n := s.queue[0]
	s.queue = s.queue[1:]
	return strconv.FormatInt(n, 10), slices.Clone(s.rows[n].values), nil
}

func numberOf(id any) int64 {
	text, _ := id.(string)
	n, _ := strconv.ParseInt(text, 10, 64) // An invalid id matches no row.
	return n
}

func (s *spout) Ack(id any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := numberOf(id)
	s.text -= textOf(s.rows[n].values)
	delete(s.rows, n)
}

func (s *spout) Fail(id any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue = append(s.queue, numberOf(id))
}

func (s *spout) Close() error {
	s.stop()
	s.fetching.Wait()
	return nil
}
