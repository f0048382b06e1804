// SPDX-License-Identifier: Apache-2.0

package engine

// This file defines the frames that workers exchange.
//
// A frame has a version byte, the id of the sender's attempt (0 between attempts), its sequence number on the connection, and records.
// A record has a kind byte, a 32-bit length and a body. Fixed-size numbers are little-endian.

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/dataflow/internal/recovery"
)

const (
	frameVersion = 1
	frameHeader  = 1 + 8 + 8
	recordHeader = 1 + 4
	// maxRecord is the length of the longest body.
	maxRecord = MaxFrame - frameHeader - recordHeader
	// maxReason limits the text of a status.
	maxReason = 4096
)

// kind is the kind of a record, or of an item in a queue.
type kind uint8

// The kinds, with the bodies of their records.
const (
	kindStatus  kind = iota + 1 // a status
	kindReport                  // a report
	kindBatch                   // edge, task, and what Batch.Append wrote
	kindTag                     // edge, ranges
	kindBarrier                 // edge, checkpoint
	kindCredit                  // edge, bytes
	kindSources                 // stage, summary
	kindFull                    // stage, and 1 if one of the worker's tasks of that outbox is full or else 0
	kindSlowest                 // stage, event time
)

// ErrMalformed reports a frame that no engine would have sent.
var ErrMalformed = errors.New("malformed frame")

// phase says how far a worker has come in the attempt that its counter names.
type phase uint8

const (
	phaseClosing phase = iota // it is closing the previous attempt, or delaying the next
	phaseHalted
	phaseJoined   // it has no store open from an earlier attempt
	phaseVerified // its sessions were still valid after all stores had been opened
	phaseApplied  // its stores have durably applied the decision
	phaseOpen     // its operators are open
)

type flags uint16

const (
	flagFull      flags = 1 << iota // the worker has too many changes that are not committed, so all sources must pause
	flagInherits                    // it has had an idle source, and needs summaries
	flagEnded                       // its tasks have ended
	flagSettled                     // they have also committed a checkpoint that they took after that
	flagStopped                     // they have committed the last checkpoint of the attempt
	flagComplete                    // it has seen all workers settle, and is exiting
	flagPulse                       // changes now and then while its tasks work off what precedes a barrier
	flagCommitted                   // its tasks have committed the latest checkpoint that has started
	flagAhead                       // the job has inboxes, and the worker's other tasks have committed that checkpoint
)

// status is all that a worker tells the others about itself. It is sent whenever it changes, and replaces the previous one.
type status struct {
	incarnation, fingerprint uint64
	// placement is that of the attempt, and target the latest that the worker was given. attempt is 0 until all members have joined.
	placement, target, attempt uint64
	counter                    int64
	// started is the latest checkpoint that has begun, prepared the latest that all the worker's tasks have prepared, and last the one
	// with which the attempt ends, or 0.
	started, prepared, last int64
	phase                   phase
	flags                   flags
	reason                  string // why the worker has halted
}

func (s *status) append(dst []byte) []byte {
	for _, v := range [...]uint64{
		s.incarnation, s.fingerprint, s.placement, s.target, s.attempt, uint64(s.counter), uint64(s.started), uint64(s.prepared), uint64(s.last),
	} {
		dst = binary.LittleEndian.AppendUint64(dst, v)
	}
	return append(append(dst, byte(s.phase), byte(s.flags), byte(s.flags>>8)), s.reason...)
}

func (r *reader) status() status {
	s := status{
		incarnation: r.fixed(), fingerprint: r.fixed(), placement: r.fixed(), target: r.fixed(), attempt: r.fixed(),
		counter: r.count(), started: r.count(), prepared: r.count(), last: r.count(), phase: phase(r.octet()), flags: flags(r.octet()),
	}
	s.flags |= flags(r.octet()) << 8
	if s.phase > phaseOpen || len(r.data) > maxReason {
		r.fail()
	}
	s.reason = string(r.rest())
	return s
}

// report is what a worker has found in its stores.
type report struct {
	attempt uint64
	known   int64
	tasks   []recovery.Report // in the order of layout.each
	build   recovery.Build    // stored with the highest committed id among tasks
	retired recovery.Retired  // likewise
}

func (p *report) append(dst []byte) []byte {
	dst = binary.AppendUvarint(binary.LittleEndian.AppendUint64(dst, uint64(p.known)), uint64(len(p.tasks)))
	for _, t := range p.tasks {
		dst = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, uint64(t.Committed)), uint64(t.Prepared))
	}
	retired := p.retired.Append(nil)
	dst = append(binary.AppendUvarint(dst, uint64(len(retired))), retired...)
	return p.build.Append(dst)
}

func (r *reader) report(attempt uint64) *report {
	p := &report{attempt: attempt, known: r.count()}
	for range r.below(len(r.data)/16 + 1) {
		p.tasks = append(p.tasks, recovery.Report{Committed: recovery.TxID(r.count()), Prepared: recovery.TxID(r.count())})
	}
	var err error
	if p.retired, err = recovery.DecodeRetired(r.take(r.below(len(r.data)))); err != nil {
		r.fail()
	}
	if p.build, err = recovery.DecodeBuild(r.rest()); err != nil {
		r.fail()
	}
	return p
}

// reader decodes a frame or a body. After an error it returns zeros.
type reader struct {
	data []byte
	bad  bool
}

func (r *reader) fail() { r.data, r.bad = nil, true }

// whole reports whether everything was read, and nothing was missing.
func (r *reader) whole() bool { return !r.bad && len(r.data) == 0 }

func (r *reader) take(n int) []byte {
	if n < 0 || n > len(r.data) {
		r.fail()
		return nil
	}
	taken := r.data[:n:n]
	r.data = r.data[n:]
	return taken
}

func (r *reader) rest() []byte { return r.take(len(r.data)) }

func (r *reader) octet() byte {
	if b := r.take(1); !r.bad {
		return b[0]
	}
	return 0
}

func (r *reader) fixed() uint64 {
	if b := r.take(8); !r.bad {
		return binary.LittleEndian.Uint64(b)
	}
	return 0
}

// count reads a fixed-size number that is far from overflowing.
func (r *reader) count() int64 {
	v := r.fixed()
	if v > math.MaxInt64/2 {
		r.fail()
		return 0
	}
	return int64(v)
}

// below reads a varint that is less than limit.
func (r *reader) below(limit int) int {
	v, n := binary.Uvarint(r.data)
	if n <= 0 || v >= uint64(limit) {
		r.fail()
		return 0
	}
	r.data = r.data[n:]
	return int(v)
}

func (r *reader) ranges() progress.Ranges {
	ranges, rest, err := progress.Decode(r.data)
	if err != nil {
		r.fail()
		return nil
	}
	r.data = rest
	return ranges
}

func (r *reader) record() (kind, reader) {
	header := r.take(recordHeader)
	if r.bad {
		return 0, reader{}
	}
	return kind(header[0]), reader{data: r.take(int(binary.LittleEndian.Uint32(header[1:])))}
}
