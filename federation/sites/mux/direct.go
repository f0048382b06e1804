// SPDX-License-Identifier: Apache-2.0

// This file implements the fast path, on which a small message crosses an idle connection without being handed between
// goroutines. Each such handoff would wake a thread.

package mux

import "net"

// Small is the size limit of the fast path in bytes. For larger messages, the cost of the wake-ups is negligible.
const Small = 4 << 10

// Hasty is an underlying connection that supports non-blocking writes.
type Hasty interface {
	// WriteNow accepts all of b without blocking, and reports whether all of it was sent. Any remainder is sent by the next
	// Write, which may be empty.
	WriteNow(b []byte) (sent bool)
}

// Stream is one stream of a Session.
type Stream interface {
	net.Conn
	// TryWrite sends all of b on the caller's goroutine, and returns its length. It sends nothing and returns 0 if b is
	// larger than Small, lacks credit, or would have to wait for its turn.
	TryWrite(b []byte) int
	// Await blocks until Read would return, and ignores deadlines. In the meantime, each incoming payload of at most Small
	// bytes is offered to take. A payload that take refuses is left for Read. take runs on the goroutine that reads for all
	// streams, so it must not block, and it must not retain its argument.
	Await(take func([]byte) bool)
}

func (st *stream) TryWrite(b []byte) int {
	s := st.session
	conn, hasty := s.conn.(Hasty)
	if !hasty || len(b) > Small || s.cfg.Compress && len(b) >= minPacked {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.busy || s.unsent || len(s.next)+len(s.urgent)+len(s.bulk) > 0 ||
		st.writing || len(b) > st.credit || st.unwritable() != nil {
		return 0
	}
	s.busy = true
	st.credit -= len(b)
	st.sent += int64(len(b))
	s.direct = append(head{dataFrame, st.id, uint32(len(b))}.appendTo(s.direct[:0]), b...)
	s.mu.Unlock()
	sent := conn.WriteNow(s.direct)
	s.mu.Lock()
	s.busy, s.unsent = false, !sent
	s.fill()
	if s.unsent || len(s.next) > 0 {
		s.toSend.Signal()
	}
	return len(b)
}

func (st *stream) Await(take func([]byte) bool) {
	s := st.session
	s.mu.Lock()
	defer s.mu.Unlock()
	st.awaits = take
	for st.offered || st.unread.Len() == 0 && !st.closed && !st.peerClosed && s.ended == nil {
		st.readers.Wait()
	}
	st.awaits = nil
}

// handOver offers a payload to the caller of Await, and reports whether it needs no buffering. The caller holds mu, which
// is released during the offer.
func (st *stream) handOver(body []byte) bool {
	s, take := st.session, st.awaits
	if take == nil || st.peerClosed || st.unread.Len() > 0 || len(body) > Small {
		return false
	}
	st.offered = true
	s.mu.Unlock()
	taken := take(body)
	s.mu.Lock()
	st.offered = false
	if st.closed || s.ended != nil {
		st.readers.Broadcast()
		return true
	}
	if taken {
		st.grant()
	}
	return taken
}
