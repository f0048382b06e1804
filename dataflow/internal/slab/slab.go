// SPDX-License-Identifier: Apache-2.0

package slab

// This file cuts strings from small blocks.

import "unsafe"

// blockBytes is small, because a string that an operator keeps holds its whole block in memory.
const blockBytes = 256

// Strings is the unused rest of a block. Its zero value is ready, and only one goroutine may use it at a time.
type Strings struct {
	block *[blockBytes]byte
	free  int
}

// CopyOf returns data as a string. If s is nil, the string has memory of its own.
func (s *Strings) CopyOf(data []byte) string {
	if s == nil || len(data) == 0 || len(data) > blockBytes/4 {
		return string(data)
	}
	if len(data) > s.free {
		s.block, s.free = new([blockBytes]byte), blockBytes
	}
	s.free -= len(data)
	into := s.block[s.free:]
	return unsafe.String(&into[0], copy(into, data))
}
