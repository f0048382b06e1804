// SPDX-License-Identifier: Apache-2.0

package keyed

// This file describes the stored state, and has the encodings that several of its entries share.
//
// Each StateType begins with the kind of operator and the version of this layout, which is 1. Later builds must keep reading it. It
// includes the derivation of a key's order, and the fields of the structs that hold users' values, because those are encoded by package
// codec. A list of times is one varint for each time, which is its difference from the one before it, or from 0.
//
// Tumbling and sliding windows store these entries:
//
//	'w'                   the result times that are ready, and those that have fired, as progress.Ranges; then, if a window is partly
//	                      fired, its end as a varint, and as uvarints the range of orders that is next and the results emitted of it
//	's' pane page id      a segment: the number of keys as a uvarint, the keys, and their accumulators. pane is the pane's start (8 bytes),
//	                      page is the page's first order (4 bytes), and id (8 bytes) is greater in newer segments. All are big-endian.
//
// A page extends to the next page of its pane. The accumulator of a key is the merge of those in its page's segments, oldest first.
//
// Sessions, interval joins, joins with a table, windows with updates and process functions store these entries:
//
//	'f'                   the frontiers of the input and of the output, as a list of times
//	'k' key               the list of the times of the key's reminders on both clocks, and its state
//	'r' clock id          reminders, sorted by time: their number as a uvarint, the list of their times, and their keys. clock is 0 for event
//	                      time and 1 for processing time, and id has 8 big-endian bytes. The entry with the id 0 is the only one that changes.
//
// The engine keeps a catalog of all entries but those with 'k', from which an operator opens (package catalog).

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
)

// The first bytes of the store's keys.
const (
	enginePrefix    = 0
	windowsPrefix   = 'w'
	segmentPrefix   = 's'
	frontiersPrefix = 'f'
	keyPrefix       = 'k'
	runPrefix       = 'r'
)

// The store's limits.
const (
	maxKeyBytes   = 32 << 10
	maxValueBytes = 64 << 20
)

var errMalformed = errors.New("malformed data")

// restore visits the operator's own entries.
func restore(c graph.Context, visit func(key, value []byte) error) error {
	return c.State().Each(func(key, value []byte) error {
		if len(key) == 0 || key[0] == enginePrefix {
			return nil
		}
		if err := visit(key, value); err != nil {
			return fmt.Errorf("restore the state entry %.32x: %w", key, err)
		}
		return nil
	})
}

// isListed reports whether an operator needs an entry in order to open. That is any but the states of single keys.
func isListed(key []byte) bool { return len(key) > 0 && key[0] != enginePrefix && key[0] != keyPrefix }

// storedEntry is an entry of which perhaps only the beginning has been read.
type storedEntry struct {
	key, head []byte
	size      int
}

// value reads the rest, if there is any.
func (e storedEntry) value(c graph.Context) ([]byte, error) {
	if len(e.head) == e.size {
		return e.head, nil
	}
	return mustGet(c, nil, e.key)
}

// count is cutCount for the head.
func (e storedEntry) count() (count int, rest []byte, err error) {
	v, n := binary.Uvarint(e.head)
	if n <= 0 || v > uint64(e.size-n)+1 {
		return 0, nil, errMalformed
	}
	return int(v), e.head[n:], nil
}

// restoreListed visits the listed entries. If scanned is set, it has had to visit the others too.
func restoreListed(c graph.Context, visit func(storedEntry) error) (scanned bool, _ error) {
	state, ok := c.State().(graph.CatalogedState)
	if !ok {
		return true, restore(c, func(key, value []byte) error { return visit(storedEntry{key, value, len(value)}) })
	}
	return state.List(isListed, func(key, head []byte, size int) error {
		if len(key) == 0 {
			return nil
		}
		if err := visit(storedEntry{key, head, size}); err != nil {
			return fmt.Errorf("restore the state entry %.32x: %w", key, err)
		}
		return nil
	})
}

// mustGet reads an entry that an earlier checkpoint has written.
func mustGet(c graph.Context, dst, key []byte) ([]byte, error) {
	value, found, err := c.State().Get(dst[:0], key)
	if err == nil && !found {
		err = errors.New("it is missing")
	}
	if err != nil {
		return nil, fmt.Errorf("read the state entry %x: %w", key, err)
	}
	return value, nil
}

// putState adds an entry whose size depends on the state of one key, the owner.
func putState[K any](changes *stateapi.Batch, key, value []byte, owner *K) error {
	if len(value) > maxValueBytes {
		return fmt.Errorf("%w: the state of the key %.200s has %d MiB, but one key may have at most %d MiB; "+
			"spread its records over more keys, or keep fewer of them", graph.ErrHalted, fmt.Sprint(*owner), len(value)>>20, maxValueBytes>>20)
	}
	changes.Put(key, value)
	return nil
}

// cutCount reads the number of the items that follow, of which all but one take at least a byte.
func cutCount(src []byte) (count int, rest []byte, err error) {
	v, n := binary.Uvarint(src)
	if n <= 0 || v > uint64(len(src)-n)+1 {
		return 0, nil, errMalformed
	}
	return int(v), src[n:], nil
}

func appendTimes(dst []byte, times []int64) []byte {
	var last int64
	for _, t := range times {
		dst, last = binary.AppendVarint(dst, t-last), t
	}
	return dst
}

// decodeTimes fills times.
func decodeTimes(src []byte, times []int64) (rest []byte, err error) {
	var last int64
	for i := range times {
		delta, n := binary.Varint(src)
		if n <= 0 {
			return nil, errMalformed
		}
		last += delta
		times[i], src = last, src[n:]
	}
	return src, nil
}

// atEnd returns err, or an error if bytes are left.
func atEnd(rest []byte, err error) error {
	if err == nil && len(rest) > 0 {
		return errMalformed
	}
	return err
}

// resized returns a slice of length n with arbitrary contents, in the memory of s if it fits.
func resized[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }
