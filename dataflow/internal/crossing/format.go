// SPDX-License-Identifier: Apache-2.0

package crossing

// This file defines entries, positions and frames. Sites are updated at different times, so later builds must keep reading all of them.
//
// An entry is a kind and a body:
//
//	'b'  batches, each with its length as a uvarint before it
//	'f'  the text that describes the encoding of the batches that follow
//	't'  the times that the sender has finished, as progress.Ranges; all times mean the end of its input
//
// A frame is a kind and a body too. A position is two uvarints and 8 bytes:
//
//	'H'  inbox:  its committed position, the position from which it wants entries, and its window as a uvarint
//	'B'  inbox:  the same, if it is returning after its removal (restart.go)
//	'S'  outbox: its beginning, at which the inbox is to start again with another 'H' or 'B'
//	'W'  outbox: the positions are part of its history
//	'R'  outbox: the text that says why they are not
//	'E'  outbox: the next entry
//	'A'  inbox:  its committed position, and as a uvarint the bytes that it has read

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/cespare/xxhash/v2"

	"github.com/gust-stream/gust/dataflow/internal/progress"
)

const (
	entryBatches = 'b'
	entryFormat  = 'f'
	entryTag     = 't'

	frameHello   = 'H'
	frameReturn  = 'B'
	frameStart   = 'S'
	frameWelcome = 'W'
	frameRefusal = 'R'
	frameEntry   = 'E'
	frameAck     = 'A'
)

const (
	// entryBytes is the size at which an entry takes no further batch, and maxEntry the size of the largest one.
	entryBytes, maxEntry = 64 << 10, 32 << 20
	// maxWindow is the number of bytes that the tasks of an inbox together may have been sent without having read them. It is twice the
	// window of a stream between gateways, so the link stays busy while TCP repeats a lost packet or the outbox takes a large snapshot.
	maxWindow = 32 << 20
	// maxReason limits the text of a refusal.
	maxReason = 1000
)

// The starts of the types of the two stages' states. What the edge carries follows, but not the user's types, which the entries name.
const (
	OutboxState = "outbox/1"
	InboxState  = "inbox/1"
)

var errMalformed = errors.New("malformed data")

// position is the place after an entry. One without bytes is the beginning of an outbox.
type position struct {
	entries, bytes int64
	// hash covers all entries up to here.
	hash uint64
}

// after returns the position behind the entry that follows p.
func (p position) after(entry []byte) position {
	var d xxhash.Digest
	d.ResetWithSeed(p.hash)
	_, _ = d.Write(entry) // A hash never fails.
	return position{p.entries + 1, p.bytes + int64(len(entry)), d.Sum64()}
}

func (p position) append(dst []byte) []byte {
	return binary.LittleEndian.AppendUint64(appendCount(appendCount(dst, p.entries), p.bytes), p.hash)
}

func (p position) String() string { return fmt.Sprintf("entry %d (hash %016x)", p.entries, p.hash) }

func appendCount(dst []byte, n int64) []byte { return binary.AppendUvarint(dst, uint64(n)) }

// reader decodes a frame, an entry or a stored value. After an error it returns zeros.
type reader struct {
	data []byte
	bad  bool
}

func (r *reader) fail() { r.data, r.bad = nil, true }

// end returns an error unless everything was read, and nothing was missing.
func (r *reader) end() error {
	if r.bad || len(r.data) > 0 {
		return errMalformed
	}
	return nil
}

func (r *reader) take(n int64) []byte {
	if n > int64(len(r.data)) {
		r.fail()
		return nil
	}
	taken := r.data[:n:n]
	r.data = r.data[n:]
	return taken
}

func (r *reader) rest() []byte { return r.take(int64(len(r.data))) }

func (r *reader) kind() byte {
	if b := r.take(1); !r.bad {
		return b[0]
	}
	return 0
}

// count reads a number that is far from overflowing.
func (r *reader) count() int64 {
	v, n := binary.Uvarint(r.data)
	if n <= 0 || v > math.MaxInt64/4 {
		r.fail()
		return 0
	}
	r.data = r.data[n:]
	return int64(v)
}

func (r *reader) position() position {
	p := position{entries: r.count(), bytes: r.count()}
	if b := r.take(8); !r.bad {
		p.hash = binary.LittleEndian.Uint64(b)
	}
	return p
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
