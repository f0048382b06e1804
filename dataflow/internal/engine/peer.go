// SPDX-License-Identifier: Apache-2.0

package engine

// This file collects records into frames, and takes received frames apart.

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

const (
	// frameSize is the length at which a frame is sent. A shorter one waits for more batches while tasks are ready to run, but no longer
	// than frameDelay.
	frameSize  = 128 << 10
	frameDelay = time.Millisecond
)

// ErrGap reports that a frame has been lost.
var ErrGap = errors.New("a frame is missing")

// peer is a worker that is connected.
type peer struct {
	name   Worker
	status status
	report *report // may arrive before this worker has formed the attempt
	member *member // its part in the running attempt, if it has one
	told   bool    // it has been sent a status

	received, sent uint64 // numbers of frames
	frame          []byte // being filled
	since          time.Time
	urgent         bool // frame has a record that is no batch
	data           int  // bytes of batches and credit in frame
	usual          int  // the length of the previous frame
}

func (e *Engine) search(name Worker) (int, bool) {
	return slices.BinarySearchFunc(e.peers, name, func(p *peer, name Worker) int { return cmp.Compare(p.name, name) })
}

func (e *Engine) peer(name Worker) *peer {
	if i, ok := e.search(name); ok {
		return e.peers[i]
	}
	return nil
}

// Connected says that frames can be exchanged with a worker. The engine sends the first one before it returns.
func (e *Engine) Connected(name Worker) {
	e.event(func() {
		if name == e.config.Self {
			return
		}
		e.drop(name)
		i, _ := e.search(name)
		e.peers = slices.Insert(e.peers, i, &peer{name: name})
		if e.target.has(name) {
			e.halted = nil // The worker may have been restarted to cure the cause.
		}
	})
}

// Disconnected says that frames to or from a worker may have been lost.
func (e *Engine) Disconnected(name Worker) { e.event(func() { e.drop(name) }) }

func (e *Engine) drop(name Worker) {
	if i, ok := e.search(name); ok {
		e.distrust(e.peers[i], fmt.Errorf("the connection to worker %s was lost", name))
		e.peers = slices.Delete(e.peers, i, i+1)
	}
}

// distrust abandons the attempt that is running or being joined, if the peer is part of it.
func (e *Engine) distrust(p *peer, cause error) {
	if p.member != nil || e.attempt == nil && e.target.has(p.name) {
		e.restart(cause)
	}
}

// Receive handles a frame, and takes ownership of it. It never waits for a task. After an error, the engine has abandoned its attempt,
// and the host should close the connection.
func (e *Engine) Receive(from Worker, frame []byte) (err error) {
	e.event(func() {
		p := e.peer(from)
		if p == nil {
			err = fmt.Errorf("receive a frame from worker %s, which is not connected", from)
		} else if err = e.receive(p, frame); err != nil {
			err = fmt.Errorf("receive a frame from worker %s: %w", from, err)
			e.distrust(p, err)
		}
	})
	return err
}

func (e *Engine) receive(p *peer, frame []byte) error {
	r := reader{data: frame}
	version, attempt, sequence := r.octet(), r.fixed(), r.fixed()
	switch {
	case r.bad || len(frame) > MaxFrame:
		return fmt.Errorf("%w of %d bytes", ErrMalformed, len(frame))
	case version != frameVersion:
		return fmt.Errorf("%w: it has version %d, and this build reads only version %d", ErrMalformed, version, frameVersion)
	case sequence != p.received && e.tuning.Broken != RuleSequence:
		return fmt.Errorf("%w: frame %d arrived in place of frame %d", ErrGap, sequence, p.received)
	}
	p.received++
	for len(r.data) > 0 {
		k, body := r.record()
		if r.bad || !e.handle(p, attempt, k, &body) {
			return fmt.Errorf("%w: bad record of kind %d", ErrMalformed, k)
		}
	}
	return nil
}

// handle acts on a record, and reports whether it was valid.
func (e *Engine) handle(p *peer, attempt uint64, k kind, r *reader) bool {
	switch k {
	case kindStatus:
		s := r.status()
		if !r.whole() {
			return false
		}
		// The records that follow may depend on it, as a barrier does on the start of its checkpoint.
		if p.status = s; e.driver != nil && !e.over {
			e.advance()
		}
		return true
	case kindReport:
		found := r.report(attempt)
		if r.whole() {
			p.report = found
		}
		return r.whole()
	case kindBatch, kindTag, kindBarrier, kindCredit, kindSources, kindFull, kindSlowest:
		if a := e.attempt; p.member == nil || attempt != a.id {
			return true // It belongs to an attempt that has been abandoned.
		}
		return e.attempt.applied && e.handleFlow(p.member, k, r)
	}
	return false
}

// handleFlow acts on a record of the running attempt.
func (e *Engine) handleFlow(m *member, k kind, r *reader) bool {
	a := e.attempt
	if k == kindSources {
		stage := r.below(len(m.sources))
		m.sources[stage], a.heardSources = r.summary(), true
		return r.whole()
	}
	if k == kindSlowest {
		stage := r.below(len(m.slowest))
		m.slowest[stage] = int64(r.fixed())
		a.realign = true
		return r.whole()
	}
	if k == kindFull {
		return e.handleFull(m, r)
	}
	size := len(r.data)
	edge := r.below(len(e.graph.Edges))
	if r.bad {
		return false
	}
	if k == kindCredit {
		out, bytes := m.outlets[edge], r.below(math.MaxInt)
		if out == nil || !r.whole() || bytes > out.used {
			return false
		}
		e.refund(out, bytes)
		return true
	}
	in := m.inlets[edge]
	if in == nil {
		return false
	}
	it := item{kind: k, inlet: in}
	switch k {
	case kindBatch:
		it.index, it.cost = r.below(len(in.stage.byIndex)), size+batchCost
		if it.data = r.rest(); in.stage.byIndex[it.index] == nil {
			return false
		}
	case kindTag:
		it.finished = r.ranges()
	default:
		if n := r.count(); n != a.started || n != in.barrier+1 {
			return false
		}
	}
	if r.whole() {
		e.arrive(it)
	}
	return r.whole()
}

// send adds a record to the frame for a peer.
func (e *Engine) send(p *peer, k kind, body []byte) {
	size := recordHeader + len(body)
	if len(p.frame)+size > frameSize {
		e.flush(p)
	}
	if p.frame == nil {
		var attempt uint64
		if e.attempt != nil {
			attempt = e.attempt.id
		}
		p.frame, p.since = make([]byte, 0, max(frameHeader+size, min(p.usual+p.usual/4, frameSize))), e.now
		p.frame = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(append(p.frame, frameVersion), attempt), p.sent)
	}
	p.frame = append(binary.LittleEndian.AppendUint32(append(p.frame, byte(k)), uint32(len(body))), body...)
	p.urgent = p.urgent || k != kindBatch
	if k == kindBatch || k == kindCredit {
		p.data += size
	}
}

func (e *Engine) flush(p *peer) {
	if p.frame == nil {
		return
	}
	if p.data > 0 {
		p.data += frameHeader
	}
	e.totals.DataBytes += int64(p.data)
	e.totals.ControlBytes += int64(len(p.frame) - p.data)
	p.sent, p.usual = p.sent+1, len(p.frame)
	e.config.Network.Send(p.name, p.frame)
	p.frame, p.urgent, p.data = nil, false, 0
}

// flushAll precedes each change of the attempt, because a frame belongs to one attempt.
func (e *Engine) flushAll() {
	for _, p := range e.peers {
		e.flush(p)
	}
}

// flushDue sends the frames that should not wait. If it keeps one, a task is ready, and the end of its turn is another event.
func (e *Engine) flushDue() {
	for _, p := range e.peers {
		if p.frame != nil && (p.urgent || len(p.frame) >= frameSize || !e.driver.backlog() || e.now.Sub(p.since) >= frameDelay) {
			e.flush(p)
		}
	}
}

// publish sends this worker's status to the peers that do not have it.
func (e *Engine) publish() {
	if len(e.peers) == 0 {
		return
	}
	s := e.status()
	var body []byte
	for _, p := range e.peers {
		if !p.told || s != e.sent {
			if body == nil {
				body = s.append(nil)
			}
			e.send(p, kindStatus, body)
			p.told = true
		}
	}
	e.sent = s
}
