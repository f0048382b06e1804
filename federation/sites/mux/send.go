// SPDX-License-Identifier: Apache-2.0

// This file decides whose bytes go next.

package mux

import (
	"fmt"
	"slices"
	"sync"
)

// A write is urgent if it ends within the first bytes of its stream, as questions and answers do, or is as short as a receipt.
const (
	firstBytes = 16 << 10
	receipt    = 64
)

// sending is a Session's way out.
type sending struct {
	// urgent and bulk are the streams that have something to write and credit, in the order of their turns.
	urgent, bulk []*stream
	next         []byte // frames for the next write
	busy         bool   // with a write
	direct       []byte // the frame of TryWrite
	unsent       bool   // the connection holds a rest of that
	toSend       sync.Cond
}

// tell sends a frame without data, before all that waits for its turn. The caller holds mu.
func (s *Session) tell(h head) {
	s.next = h.appendTo(s.next)
	s.toSend.Signal()
}

// offer lines a stream up. On an idle connection its turn is at once, which spares its writer a sleep. The caller holds mu.
func (s *Session) offer(st *stream) {
	if s.lineUp(st); !s.busy && len(s.next) < piece {
		s.fill()
		s.toSend.Signal()
	}
}

func (s *Session) lineUp(st *stream) {
	switch {
	case st.inLine || len(st.unwritten) == 0 || st.credit == 0:
	case len(st.unwritten) <= receipt || st.sent+int64(len(st.unwritten)) <= firstBytes:
		st.inLine, s.urgent = true, append(s.urgent, st)
	default:
		st.inLine, s.bulk = true, append(s.bulk, st)
	}
}

// fill gives turns to both lines, so that neither starves the other. The caller holds mu.
func (s *Session) fill() {
	for _, line := range [...]*[]*stream{&s.urgent, &s.bulk} {
		for enough := len(s.next) + piece/2; len(*line) > 0 && len(s.next) < enough; {
			st := (*line)[0]
			*line, st.inLine = slices.Delete(*line, 0, 1), false
			n := min(len(st.unwritten), st.credit, piece)
			if n == 0 || st.closed { // its writer has given up
				continue
			}
			s.next = append(head{dataFrame, st.id, uint32(n)}.appendTo(s.next), st.unwritten[:n]...)
			st.unwritten, st.credit, st.sent = st.unwritten[n:], st.credit-n, st.sent+int64(n)
			if s.lineUp(st); len(st.unwritten) == 0 {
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

// await trades frames that are written for the next ones.
func (s *Session) await(written []byte) (frames []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.busy = false
	for s.fill(); (s.busy || len(s.next) == 0 && !s.unsent) && s.ended == nil; {
		s.toSend.Wait()
	}
	frames, s.next, s.busy, s.unsent = s.next, written[:0], true, false
	return frames, s.ended
}
