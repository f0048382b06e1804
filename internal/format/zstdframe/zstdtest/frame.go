// SPDX-License-Identifier: Apache-2.0

// This file builds frames byte by byte (RFC 8878), so that tests do not depend on the library that they check.

package zstdtest

// header is what Storm 3 writes at its default level: no content size, no checksum, and a window of 2 MiB.
const header = "\x28\xb5\x2f\xfd\x00\x58"

const (
	maxBlock = 128 << 10

	lastBlock     = 1
	repeatedBlock = 1 << 1
)

// Frame returns plain, followed by a number of zero bytes, as one frame. The zeros take four bytes for each 128 KiB.
func Frame(plain []byte, zeros int) []byte {
	frame := []byte(header)
	block := func(flags, size int, content ...byte) {
		head := size<<3 | flags
		frame = append(append(frame, byte(head), byte(head>>8), byte(head>>16)), content...)
	}
	for len(plain) > 0 {
		n := min(len(plain), maxBlock)
		block(0, n, plain[:n]...)
		plain = plain[n:]
	}
	for ; zeros > 0; zeros -= maxBlock {
		block(repeatedBlock, min(zeros, maxBlock), 0)
	}
	block(lastBlock, 0)
	return frame
}
