// SPDX-License-Identifier: Apache-2.0

// This file is the spout that subscribes.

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
	// mostUnacked and mostText bound the rows that a task holds, emitAtOnce those of one Next.
	mostUnacked = 16 * batchRows
	mostText    = 64 << 20
	emitAtOnce  = 32
)

// unacked is a row, and where to go on so that it comes again.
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

	mu           sync.Mutex // guards all below
	rows         map[int64]unacked
	oldest, next int64   // no id in rows is below the one, all are below the other
	queue        []int64 // to be emitted, for the first time or again
	text         int     // bytes of the texts in rows
	cursor       Cursor
	fault        error // for Next to report
}

// NewSpout makes a spout that emits the rows of a stream, with the values of s.Fields. Its tasks share the rows, emit again what fails,
// and go on after a restart with the first row that was not acked. s.Name is by default made of the names of topology and component.
func NewSpout(name string, s Subscription) component.Spout {
	first := rand.Int64N(1 << 62) // an ack that was meant for an earlier life of the task fits no row
	return &spout{name: name, wants: s, stop: func() {}, wake: make(chan struct{}, 1), rows: map[int64]unacked{}, oldest: first, next: first}
}

func (s *spout) Open(at *component.Context, _ *component.SpoutOutput) error {
	wants := s.wants
	wants.Name = cmp.Or(wants.Name, config.Conf(at.Conf).String(config.TopologyName, "")+"."+at.Component)
	wants.Part, wants.Parts = 0, 1
	for task, of := range at.Tasks {
		if of == at.Component && task != at.Task {
			if wants.Parts++; task < at.Task {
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

// fetch also outlasts a refusal: the grant may come later than the topology.
func (s *spout) fetch(ctx context.Context, sub *Subscriber) {
	defer sub.Close()
	for last := ""; ctx.Err() == nil; {
		var room int
		if sub.Done, room = s.progress(); room == 0 {
			select {
			case <-s.wake:
				continue
			case <-ctx.Done():
			case <-time.After(quiet):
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

// keep takes a delivery. The caller holds mu.
func (s *spout) keep(d Delivery) {
	for _, values := range d.Rows {
		s.rows[s.next], s.queue = unacked{values, s.cursor}, append(s.queue, s.next)
		s.next, s.text = s.next+1, s.text+textOf(values)
	}
	if s.cursor = d.Cursor; d.Missed > 0 {
		s.fault = fmt.Errorf("missed %d rows that %s does not have any more", d.Missed, s.name)
	}
}

// progress is how far all is acked, and for how many rows there is room.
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
	return len(s.queue) < batchRows && len(s.rows) < mostUnacked && s.text < mostText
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
		if err := out.Emit(id, values...); err != nil { // without the lock: where there are no ackers, Ack may be called at once
			s.Fail(id)
			return err
		}
	}
	return nil
}

// pop is the next row to emit. Its id is a text, which no parent rounds.
func (s *spout) pop() (id string, values []any, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hasRoom() {
		select {
		case s.wake <- struct{}{}:
		default:
		}
	}
	if err, s.fault = s.fault, nil; err != nil || len(s.queue) == 0 {
		return "", nil, err
	}
	n := s.queue[0]
	s.queue = s.queue[1:]
	return strconv.FormatInt(n, 10), slices.Clone(s.rows[n].values), nil
}

func numberOf(id any) int64 {
	text, _ := id.(string)
	n, _ := strconv.ParseInt(text, 10, 64) // what is none fits no row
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
