// SPDX-License-Identifier: Apache-2.0

package jsontext

// This file searches eight bytes at a time, on any processor.

import (
	"encoding/binary"
	"math/bits"
)

// specialInWords implements Special.
func specialInWords(data []byte, i int) int {
	const ones = 0x0101010101010101
	for ; i+8 <= len(data); i += 8 {
		// The lowest byte whose high bit is set is the first that is special.
		w := binary.LittleEndian.Uint64(data[i:])
		if special := (w | (w - ones*' ') | ((w ^ ones*'"') - ones) | ((w ^ ones*'\\') - ones)) & (ones * 0x80); special != 0 {
			return i + bits.TrailingZeros64(special)/8
		}
	}
	for i < len(data) && data[i] >= ' ' && data[i] < 0x80 && data[i] != '"' && data[i] != '\\' {
		i++
	}
	return i
}
