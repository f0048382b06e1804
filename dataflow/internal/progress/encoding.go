// SPDX-License-Identifier: Apache-2.0

package progress

// This file encodes sets of ranges for tags and checkpoints.

import (
	"encoding/binary"
	"errors"
)

// ErrMalformed reports bytes that Append did not write.
var ErrMalformed = errors.New("malformed time ranges")

// rangeSize is the length of an encoded range.
const rangeSize = 16

// Append encodes r as the number of its ranges, a varint, and the two little-endian ends of each.
func (r Ranges) Append(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(r)))
	for _, x := range r {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(x.From))
		dst = binary.LittleEndian.AppendUint64(dst, uint64(x.To))
	}
	return dst
}

// Decode reads what Append wrote, and returns the bytes that follow it.
func Decode(src []byte) (r Ranges, rest []byte, err error) {
	count, n := binary.Uvarint(src)
	if n <= 0 || count > uint64(len(src)-n)/rangeSize {
		return nil, nil, ErrMalformed
	}
	for src = src[n:]; count > 0; count, src = count-1, src[rangeSize:] {
		x := Range{int64(binary.LittleEndian.Uint64(src)), int64(binary.LittleEndian.Uint64(src[8:]))}
		if x.From >= x.To || len(r) > 0 && x.From <= r[len(r)-1].To {
			return nil, nil, ErrMalformed
		}
		r = append(r, x)
	}
	return r, src, nil
}
