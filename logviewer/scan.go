// SPDX-License-Identifier: Apache-2.0

// This file finds a string in a stream of any length, in one buffer.

package logviewer

import (
	"bytes"
	"io"
)

// maxNeedle and contextBytes are Storm's.
const (
	maxNeedle    = 1024
	contextBytes = 128
)

// hit is a place where the string is. before and after are valid until the next one.
type hit struct {
	offset        int64
	before, after []byte
}

// scan calls found for each place, until that returns false. Places do not overlap. buf has to hold more than the needle and two contexts.
func scan(r io.Reader, needle, buf []byte, found func(hit) bool) error {
	var base int64 // the offset of buf[0]
	have, from, rare := 0, 0, -1
	for {
		n, ended, err := fill(r, buf[have:])
		if err != nil {
			return err
		}
		have += n
		limit := have
		if !ended {
			limit -= contextBytes // a place that ends later is left for the next round, when its context is here
		}
		if rare < 0 {
			rare = rarest(needle, buf[:have])
		}
		for {
			at := index(buf[from:limit], needle, rare)
			if at < 0 {
				break
			}
			at += from
			from = at + len(needle)
			if !found(hit{base + int64(at), buf[max(0, at-contextBytes):at], buf[from:min(have, from+contextBytes)]}) {
				return nil
			}
		}
		if ended {
			return nil
		}
		from = max(from, limit-len(needle)+1)
		gone := max(0, from-contextBytes)
		have, from, base = copy(buf, buf[gone:have]), from-gone, base+int64(gone)
	}
}

// rarest is the index of the needle's byte of which sample has fewest.
func rarest(needle, sample []byte) (best int) {
	var counts [256]int
	for _, b := range sample {
		counts[b]++
	}
	for i, b := range needle {
		if counts[b] < counts[needle[best]] {
			best = i
		}
	}
	return best
}

// index is bytes.Index, which leaps from one first byte of the needle to the next. This leaps by needle[rare], and so much further.
func index(text, needle []byte, rare int) int {
	for at, misses := 0, 0; at+len(needle) <= len(text); misses++ {
		if misses > 16+at/16 { // it is not rare here
			if i := bytes.Index(text[at:], needle); i >= 0 {
				return at + i
			}
			return -1
		}
		leap := bytes.IndexByte(text[at+rare:], needle[rare])
		if leap < 0 {
			return -1
		}
		if at += leap; bytes.HasPrefix(text[at:], needle) {
			return at
		}
		at++
	}
	return -1
}
