// SPDX-License-Identifier: Apache-2.0

package jsontext

// This file searches 16 bytes at a time with SSE2, which every amd64 processor has.

// Special returns the index of the first byte from i on that is a quote, a backslash, a control character or not ASCII, or else len(data).
// i must be between 0 and len(data).
func Special(data []byte, i int) int {
	if len(data) < 16 {
		return specialInWords(data, i)
	}
	return specialInVectors(data, i)
}

// specialInVectors implements Special for at least 16 bytes. It reads nothing outside data.
//
//go:noescape
func specialInVectors(data []byte, i int) int
