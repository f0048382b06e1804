// SPDX-License-Identifier: Apache-2.0

// This file encodes the deadlines of values and the record of a state's clock.

package statettl

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
)

const (
	// Key holds the Record. A state without it has no deadlines.
	Key = "\x00\xffgust.state.expiry"
	// Size is the length of the deadline at the end of a value: a u32 of seconds on the state's clock.
	Size = 4

	version    = 1
	recordSize = 30 + Size
)

// Reserved reports whether a key is gust's own and not an entry. Apart from Key, such keys occur only as deletes in a prepared batch.
func Reserved(key []byte) bool {
	return len(key) >= len(Key) && len(key) <= len(Key)+1 && strings.HasPrefix(string(key), Key)
}

// Phase says which values of a state have deadlines.
type Phase uint8

// The phases. Clients can use only a state that is Off or On.
const (
	Off      Phase = iota // no value has a deadline, and there is no Record
	Adding                // the values whose keys' hashes are below the cursor have deadlines
	On                    // all values have deadlines
	Removing              // the values from the cursor on have deadlines
)

// Record is the value of Key. Its zero value describes a state without a time to live.
type Record struct {
	Phase  Phase
	TTL    uint32 // seconds
	Time   int64  // the state's clock, in milliseconds since the time to live was turned on
	Wall   int64  // the machine's clock at that reading, in milliseconds since 1970
	Cursor uint64
}

// Bytes encodes the record. It ends with the deadline 0, so clients hide it as they hide any expired entry.
func (r Record) Bytes() []byte {
	b := binary.LittleEndian.AppendUint32([]byte{version, byte(r.Phase)}, r.TTL)
	for _, n := range []uint64{uint64(r.Time), uint64(r.Wall), r.Cursor} {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	return Append(b, 0)
}

// Parse decodes the value of Key.
func Parse(b []byte) (Record, error) {
	if len(b) != recordSize || b[0] != version || Phase(b[1]) == Off || Phase(b[1]) > Removing {
		return Record{}, errors.New("the record of its time to live is damaged, or was written by a newer release")
	}
	u64 := binary.LittleEndian.Uint64
	return Record{
		Phase: Phase(b[1]), TTL: binary.LittleEndian.Uint32(b[2:]),
		Time: int64(u64(b[6:])), Wall: int64(u64(b[14:])), Cursor: u64(b[22:]),
	}, nil
}

// Append appends a deadline, given in milliseconds, to a value. It rounds up to a second, so that no entry expires early.
func Append(value []byte, deadline int64) []byte {
	return binary.LittleEndian.AppendUint32(value, uint32(min(max(deadline+999, 0)/1000, math.MaxUint32)))
}

// Split separates a stored value from its deadline, which it returns in milliseconds.
func Split(stored []byte) (value []byte, deadline int64, err error) {
	end := len(stored) - Size
	if end < 0 {
		return nil, 0, fmt.Errorf("a value of %d bytes has no deadline", len(stored))
	}
	return stored[:end], int64(binary.LittleEndian.Uint32(stored[end:])) * 1000, nil
}

// Show returns an entry's value as a bolt would see it at the time now, and when it expires. That time is zero if the entry has no
// deadline. visible is false for an expired entry and for the Record. hash is the key's segment.Hash.
func (r Record) Show(hash uint64, key, stored []byte, now time.Time) (value []byte, expires time.Time, visible bool) {
	switch {
	case r.Phase != Off && Reserved(key):
		return nil, time.Time{}, false
	case r.Phase == Off, r.Phase == Adding && hash >= r.Cursor, r.Phase == Removing && hash < r.Cursor:
		return stored, time.Time{}, true
	}
	value, deadline, err := Split(stored)
	expires = time.UnixMilli(r.Wall + deadline - r.Time)
	return value, expires, err == nil && deadline > r.Time && expires.After(now)
}

// Merge returns the Record for states that are made from the entries of several others, as in a rescale. It is Off if they all are.
func Merge(records []Record) (merged Record, err error) {
	for i, r := range records {
		if i == 0 {
			merged = r
		}
		if r.Phase != merged.Phase || r.Phase != On && r.Phase != Off {
			return Record{}, errors.New("a change of the time to live has not reached all tasks; run the topology until they have all started")
		}
		merged.Time, merged.Wall = max(merged.Time, r.Time), min(merged.Wall, r.Wall)
	}
	return merged, nil
}

// Carry appends to dst the value that an entry of r's state has in a state with the Record to, which Merge has returned. The entry
// keeps its remaining time. keep is false if it has expired.
func (r Record) Carry(dst, stored []byte, to Record) (value []byte, keep bool) {
	if r.Phase == Off {
		return append(dst, stored...), true
	}
	value, deadline, err := Split(stored)
	if err != nil || deadline <= r.Time {
		return dst, false
	}
	return Append(append(dst, value...), deadline+to.Time-r.Time+r.Wall-to.Wall), true
}
