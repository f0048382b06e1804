// SPDX-License-Identifier: Apache-2.0

// This file takes batches from an outlet's buffer to its stream, as far as the other site has given credit.

package border

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"

	"github.com/gust-stream/gust/federation/sites/mux"
	"github.com/gust-stream/gust/stateapi/journal"
)

// sender lasts as long as its stream.
type sender struct {
	buffer *buffer
	conn   net.Conn
	credit atomic.Uint64 // the position before which batches may begin

	mu      sync.Mutex // guards all below; who has it sends
	from    uint64
	batches []journal.Record
	out     []byte
}

// send goes on until ctx or the stream ends. more is raised after a new batch, and after new credit.
func (s *sender) send(ctx context.Context, more signal) error {
	for ctx.Err() == nil {
		if sent, err := s.sendNext(); err != nil {
			return err
		} else if !sent {
			more.wait(ctx)
		}
	}
	return ctx.Err()
}

func (s *sender) sendNext() (sent bool, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	to, err := s.gather()
	if err != nil || to == s.from {
		return false, err
	}
	if _, err := s.conn.Write(s.out); err != nil {
		return false, fmt.Errorf("stream ended: %w", err)
	}
	s.from = to
	return true, nil
}

// sendNow spares a lone tuple the change of goroutines: it sends what waits if that is little and the stream takes it at once. False: some is left to send.
func (s *sender) sendNow() bool {
	if s == nil || !s.mu.TryLock() {
		return false
	}
	defer s.mu.Unlock()
	_, end := s.buffer.extent()
	stream, direct := s.conn.(mux.Stream)
	if !direct || end-s.from > mux.Small {
		return false
	}
	if to, err := s.gather(); err == nil && to > s.from && stream.TryWrite(s.out) > 0 {
		s.from = to
	}
	return s.from == end
}

// gather fills out with the next batches, and says where they end. The caller holds mu.
func (s *sender) gather() (to uint64, err error) {
	s.out, to = emptied(s.out), s.from
	start, end := s.buffer.extent()
	before := min(end, s.credit.Load(), s.from+mostRead)
	if s.from >= before {
		return to, nil
	}
	if s.from < start { // an empty batch stands for what was shed
		s.batches = append(s.batches[:0], journal.Record{End: start})
	} else if s.batches, err = s.buffer.read(s.batches[:0], s.from, before); err != nil {
		return to, err
	}
	for _, b := range s.batches {
		s.out = appendBatch(s.out, b.End, b.Body)
		to = b.End
	}
	clear(s.batches)
	return to, nil
}
