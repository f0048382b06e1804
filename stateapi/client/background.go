// SPDX-License-Identifier: Apache-2.0

package client

// This file commits changes while the caller goes on reading and changing the state.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/stateapi/wire"
)

// longestLead is how long a bolt goes on while a commit is in flight. It bounds what piles up behind a slow one.
const longestLead = 250 * time.Millisecond

// sentWrite is one attempt of a write, which a goroutine makes on the session's connection. It touches nothing else of the session, so
// reconnecting, waiting and logging stay with the caller.
type sentWrite struct {
	began    time.Time
	done     chan struct{}
	answered bool
	number   uint64
	err      error
}

// beginWrite sends a batch, which must stay unchanged until endWrite.
func (s *session) beginWrite(batch []byte) *sentWrite {
	a := &sentWrite{began: time.Now(), done: make(chan struct{})}
	c := s.conn
	if c == nil {
		close(a.done)
		return a
	}
	s.background = a
	c.begin(wire.Write)
	c.u64(s.id)
	c.bytes(batch)
	deadline := a.began.Add(s.cfg.Wait / 4)
	go func() {
		defer close(a.done)
		a.number, a.err = c.writeUntil(deadline)
		a.answered = a.err == nil || !isUnavailable(a.err)
	}()
	return a
}

// writeUntil sends the write that has been encoded, and ignores notices of progress.
func (c *conn) writeUntil(deadline time.Time) (uint64, error) {
	noticed := c.noticed
	c.noticed = func(uint64, string) time.Time { return deadline }
	defer func() { c.noticed = noticed }()
	if err := c.limit(deadline); err != nil {
		return 0, err
	}
	answer, err := c.roundTrip()
	if err != nil {
		return 0, err
	}
	number := answer.U64()
	return number, decodeError(answer)
}

// awaitBackground returns when the connection is free for another request.
func (s *session) awaitBackground() {
	a := s.background
	if a == nil {
		return
	}
	s.background = nil
	<-a.done
	if !a.answered {
		s.drop()
	}
}

// endWrite returns the result of an attempt. If the server has not answered, it repeats the write as an ordinary request.
func (s *session) endWrite(a *sentWrite, batch []byte) (uint64, error) {
	s.awaitBackground()
	switch {
	case !a.answered:
		return s.write(batch)
	case a.err != nil:
		return 0, fmt.Errorf("%s: %w", s, a.err)
	}
	return a.number, nil
}

// isDue reports whether an attempt has ended, or must be waited for.
func (a *sentWrite) isDue() bool {
	select {
	case <-a.done:
		return true
	default:
		return time.Since(a.began) >= longestLead
	}
}

// beginCommit sets the unprepared changes apart and sends them. No commit may be in flight.
func (s *State) beginCommit() {
	s.batch.Reset()
	s.dirty.into(&s.batch)
	s.inFlight = s.dirty
	s.dirty = newChanges()
	s.attempt = s.session.beginWrite(s.batch.Bytes())
}

// endCommit waits for the commit in flight, if there is one. If that fails, its changes count as unsent again.
func (s *State) endCommit() error {
	sent := s.inFlight
	if sent == nil {
		return nil
	}
	s.inFlight = nil
	number, err := s.session.endWrite(s.attempt, s.batch.Bytes())
	if err != nil {
		sent.merge(s.dirty)
		s.dirty = sent
		return err
	}
	s.keep(number, sent)
	s.shrink()
	return nil
}
