// SPDX-License-Identifier: Apache-2.0

// This file encodes the content of a state as a stream of records, which may be cut into bodies at any byte.
//
// A record consists of a u8 kind, a u8 depth, a u64 prefix, a u32 length and the data. The numbers are little-endian.

package relay

import (
	"encoding/binary"
	"fmt"

	"github.com/gust-stream/gust/stateapi"
)

const (
	recordHeader = 14
	// MaxRecord limits the data of a record. An image includes the long values of its segment.
	MaxRecord = 1 << 30
)

// Kind says what a record holds. The values are stored in exports.
type Kind uint8

// The kinds of records.
const (
	// Image is the image of a segment, of which only the keys in the record's hash range count.
	Image Kind = 1
	// Batch is a batch of puts and deletes that overrides the records before it.
	Batch Kind = 2
	// Prepared is the batch that is prepared but not committed. It comes last.
	Prepared Kind = 3
)

// Record is a part of a state. The hash range of an Image consists of the hashes that begin with the first Depth bits of Prefix.
type Record struct {
	Kind   Kind
	Prefix uint64
	Depth  uint8
	Data   []byte
}

// Check returns an error unless the record's kind and hash range are valid.
func (r Record) Check() error {
	if r.Kind < Image || r.Kind > Prepared || r.Depth > 64 || r.Prefix<<r.Depth != 0 {
		return fmt.Errorf("a record of kind %d for the hashes %x/%d: %w", r.Kind, r.Prefix, r.Depth, stateapi.ErrCorrupt)
	}
	return nil
}

// Append encodes the record.
func (r Record) Append(dst []byte) ([]byte, error) {
	if len(r.Data) > MaxRecord {
		return dst, fmt.Errorf("a segment with its values has %d MB, and %d can be transferred: %w", len(r.Data)>>20, MaxRecord>>20, stateapi.ErrTooLarge)
	}
	dst = binary.LittleEndian.AppendUint64(append(dst, byte(r.Kind), r.Depth), r.Prefix)
	return append(binary.LittleEndian.AppendUint32(dst, uint32(len(r.Data))), r.Data...), nil
}

// SplitRecords yields the complete records at the start of stream. It moves the remaining bytes to the start, and returns them.
func SplitRecords(stream []byte, yield func(Record) error) ([]byte, error) {
	rest, err := yieldRecords(stream, yield)
	if err != nil || len(rest) == len(stream) {
		return rest, err
	}
	return append(stream[:0], rest...), nil
}

// ContinueRecords equals SplitRecords(append(begun, body...), yield), where begun is the result of the previous call. It copies only the
// records that span several bodies.
func ContinueRecords(begun, body []byte, yield func(Record) error) (_ []byte, err error) {
	for len(begun) > 0 && len(body) > 0 {
		size := recordHeader
		if len(begun) >= recordHeader {
			size += int(binary.LittleEndian.Uint32(begun[10:]))
		}
		n := min(size-len(begun), len(body))
		if begun, err = SplitRecords(append(begun, body[:n]...), yield); err != nil {
			return nil, err
		}
		body = body[n:]
	}
	body, err = yieldRecords(body, yield)
	return append(begun, body...), err
}

// yieldRecords yields the complete records at the start of rest, and returns the remaining bytes.
func yieldRecords(rest []byte, yield func(Record) error) ([]byte, error) {
	for len(rest) >= recordHeader {
		r := Record{Kind: Kind(rest[0]), Depth: rest[1], Prefix: binary.LittleEndian.Uint64(rest[2:])}
		size := int(binary.LittleEndian.Uint32(rest[10:]))
		if err := r.Check(); err != nil {
			return nil, err
		}
		if size > MaxRecord {
			return nil, fmt.Errorf("a record of %d bytes: %w", size, stateapi.ErrTooLarge)
		}
		if size > len(rest)-recordHeader {
			break
		}
		r.Data, rest = rest[recordHeader:recordHeader+size], rest[recordHeader+size:]
		if err := yield(r); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

// Progress holds the transaction ids of a state.
type Progress struct {
	// Committed is the id that was committed last, if any.
	Committed *int64 `json:"committed,omitempty"`
	// Prepared is the id of the Prepared record, if there is one.
	Prepared *int64 `json:"prepared,omitempty"`
}
