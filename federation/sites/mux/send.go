// SPDX-License-Identifier: Apache-2.0

// This file schedules the streams' writes onto the connection.

package mux

import (
	"fmt"
	"slices"
	"sync"
)

// A write is urgent if it ends within the first firstBytes of its stream, as requests and replies do, or if it has at most
// shortWrite bytes, as acknowledgements do.
const (
	firstBytes = 16 << 10
	shortWrite = 64
)

// sending is the write side of a Session. Session.mu guards it.
type sending struct {
	// urgent and bulk are the queues of streams that have both data and credit, in the order of their turns.
	urgent, bulk []*stream
	next         []byte // frames for the next write
	busy         bool   // a write to the connection is in progress
	direct       []byte // buffer for the frame of TryWrite
	unsent       bool   // the connection still holds part of that frame
	toSend       sync.Cond
}

// sendControl queues a frame without payload, ahead of all data that is waiting for its turn. The caller holds mu.
func (s *Session) sendControl(h head) {
	s.next = h.appendTo(s.next)
	s.toSend.Signal()
}

// offer queues a stream for its turn. On an idle connection the turn comes at once, so the writer need not sleep. The
// caller holds mu.
func (s *Session) offer(st *stream) {
	s.enqueue(st)
	if !s.busy && len(s.next) < maxPayload {
		s.fill()
		s.toSend.Signal()
	}
}

func (s *Session) enqueue(st *stream) {
	switch {
	case st.queued || len(st.unwritten) == 0 || st.credit == 0:
	case len(st.unwritten) <= shortWrite || st.sent+int64(len(st.unwritten)) <= firstBytes:
		st.queued = true
		s.urgent = append(s.urgent, st)
	default:
		st.queued = true
		s.bulk = append(s.bulk, st)
	}
}

// fill moves data from the streams to next. It serves both queues each time, so that neither starves the other. The caller
// holds mu.
func (s *Session) fill() {
	for _, queue := range [...]*[]*stream{&s.urgent, &s.bulk} {
		for enough := len(s.next) + maxPayload/2; len(*queue) > 0 && len(s.next) < enough; {
			st := (*queue)[0]
			*queue, st.queued = slices.Delete(*queue, 0, 1), false
			n := min(len(st.unwritten), st.credit, maxPayload)
			if n == 0 || st.closed { // The Write has already returned.
				continue
			}
			s.next = append(head{dataFrame, st.id, uint32(n)}.appendTo(s.next), st.unwritten[:n]...)
			st.unwritten = st.unwritten[n:]
			st.credit -= n
			st.sent += int64(n)
			s.enqueue(st)
			if len(st.unwritten) == 0 {
				st.writers.Broadcast()
			}
		}
	}
}

// send writes until the session ends.
func (s *Session) send() (err error) {
	var p packer
	var frames []byte
	for err == nil {
		if frames, err = s.await(frames); err != nil {
			return err
		}
		out := frames
		if s.cfg.Compress {
			if out, err = p.pack(frames); err != nil {
				return err
			}
		}
		_, err = s.conn.Write(out)
	}
	return fmt.Errorf("connection ended: %w", err)
}

// await blocks until there is something to write, and returns it. It reuses written, the previous result, as the next
// buffer.
func (s *Session) await(written []byte) (frames []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.busy = false
	s.fill()
	for (s.busy || len(s.next) == 0 && !s.unsent) && s.ended == nil {
		s.toSend.Wait()
	}
	frames, s.next = s.next, written[:0]
	s.busy, s.unsent = true, false
	return frames, s.ended
}
