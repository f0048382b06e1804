// SPDX-License-Identifier: Apache-2.0

// This file lets a small message pass an idle connection without a change of goroutines, each of which would wake a thread.

package mux

import "net"

// Small is the most bytes that pass this way. With more, the wake-ups do not count.
const Small = 4 << 10

// Hasty is a connection under a Session that can be written without waiting.
type Hasty interface {
	// WriteNow takes all of b, and says whether it is sent. The rest goes with the next Write, which may be empty.
	WriteNow(b []byte) (sent bool)
}

// Stream is one of a Session.
type Stream interface {
	net.Conn
	// TryWrite sends all of b on the caller's goroutine, or nothing: if b is not Small, lacks credit, or would have to wait for its turn.
	TryWrite(b []byte) int
	// Await returns when Read has something to say, and knows no deadline. Meanwhile take is offered what comes in Small pieces, and what it refuses
	// is left to Read. It runs on the goroutine of all streams, so it must not wait, and it must not keep its argument.
	Await(take func([]byte) bool)
}

func (st *stream) TryWrite(b []byte) int {
	s := st.session
	conn, hasty := s.conn.(Hasty)
	if !hasty || len(b) > Small || s.cfg.Compress && len(b) >= leastPacked {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.busy || s.unsent || len(s.next)+len(s.urgent)+len(s.bulk) > 0 || st.writing || len(b) > st.credit || st.unwritable() != nil {
		return 0
	}
	s.busy, st.credit, st.sent = true, st.credit-len(b), st.sent+int64(len(b))
	s.direct = append(head{dataFrame, st.id, uint32(len(b))}.appendTo(s.direct[:0]), b...)
	s.mu.Unlock()
	sent := conn.WriteNow(s.direct)
	s.mu.Lock()
	s.busy, s.unsent = false, !sent
	if s.fill(); s.unsent || len(s.next) > 0 {
		s.toSend.Signal()
	}
	return len(b)
}

func (st *stream) Await(take func([]byte) bool) {
	s := st.session
	s.mu.Lock()
	defer s.mu.Unlock()
	for st.awaits = take; st.offered || st.unread.Len() == 0 && !st.closed && !st.left && s.ended == nil; {
		st.readers.Wait()
	}
	st.awaits = nil
}

// handOver offers what has come to the caller of Await. The caller holds mu, which is let go meanwhile.
func (st *stream) handOver(body []byte) bool {
	s, take := st.session, st.awaits
	if take == nil || st.left || st.unread.Len() > 0 || len(body) > Small {
		return false
	}
	st.offered = true
	s.mu.Unlock()
	taken := take(body)
	s.mu.Lock()
	if st.offered = false; st.closed || s.ended != nil {
		st.readers.Broadcast()
		return true
	}
	if taken {
		st.grant()
	}
	return taken
}
