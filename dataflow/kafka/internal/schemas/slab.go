// SPDX-License-Identifier: Apache-2.0

package schemas

// This file allocates the short strings of records together.

import "unsafe"

// slabBytes is the size of the blocks that short strings share, as they do in the Avro library.
const slabBytes = 1024

// Slab is the unused rest of such a block. Its zero value is ready, and only one goroutine may use it at a time.
type Slab struct {
	block []byte
	used  int
}

// CopyOf returns data as a string.
func (s *Slab) CopyOf(data []byte) string {
	if len(data) == 0 || len(data) > slabBytes/4 {
		return string(data)
	}
	if len(data) > len(s.block)-s.used {
		s.block, s.used = make([]byte, slabBytes), 0
	}
	free := s.block[s.used:]
	s.used += len(data)
	return unsafe.String(&free[0], copy(free, data))
}
