// SPDX-License-Identifier: Apache-2.0

// This file encodes the difference between two images of equal length. A table changes its entries in place, so that difference is about
// as large as the entries that have changed.
//
// A delta is a sequence of runs. Each has the number of bytes to skip and the number of bytes to replace, both LEB128, and the new bytes.

package backup

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

const (
	// Images are compared by words, after equal blocks have been skipped.
	deltaWord  = 8
	deltaBlock = 256
)

// appendDelta appends the delta from old to next, which is empty if they are equal. ok is false if it would exceed limit bytes.
func appendDelta(dst, old, next []byte, limit int) (_ []byte, ok bool) {
	if len(old) != len(next) {
		return dst, false
	}
	equal := func(at, size int) bool {
		end := min(at+size, len(old))
		return bytes.Equal(old[at:end], next[at:end])
	}
	limit += len(dst)
	for at, done := 0, 0; at < len(old); {
		switch {
		case at%deltaBlock == 0 && equal(at, deltaBlock):
			at += deltaBlock
		case equal(at, deltaWord):
			at += deltaWord
		default:
			start := at
			for at < len(old) && !equal(at, deltaWord) {
				at = min(at+deltaWord, len(old))
			}
			dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(start-done)), uint64(at-start))
			if dst, done = append(dst, next[start:at]...), at; len(dst) > limit {
				return dst, false
			}
		}
	}
	return dst, true
}

// applyDelta changes image in place.
func applyDelta(image, delta []byte) error {
	for len(delta) > 0 {
		skip, n := binary.Uvarint(delta)
		size, m := binary.Uvarint(delta[max(n, 0):])
		if n <= 0 || m <= 0 || skip > uint64(len(image)) || size > uint64(len(image))-skip || size > uint64(len(delta)-n-m) {
			return fmt.Errorf("%w: a delta does not fit its image", ErrDamaged)
		}
		delta, image = delta[n+m:], image[skip:]
		copy(image, delta[:size])
		delta, image = delta[size:], image[size:]
	}
	return nil
}
