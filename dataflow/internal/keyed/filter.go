// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements the Bloom filter that saves a cache from looking for new keys in the store.

// filter is a set of orders that may report one that was never added. Its size is fixed, so that becomes more likely as it fills. The zero
// value is empty, and has no room.
type filter []uint64

// newFilter returns an empty filter of about the given size.
func newFilter(bytes int64) filter { return make(filter, min(max(bytes/8, 1), 1<<24)) }

// locate returns the word of an order, and its three bits in that word.
func (f filter) locate(order uint32) (word *uint64, bits uint64) {
	mixed := uint64(order) * 0x9e3779b97f4a7c15
	return &f[uint64(order)*uint64(len(f))>>32], 1<<(mixed>>58) | 1<<(mixed>>52&63) | 1<<(mixed>>46&63)
}

func (f filter) add(order uint32) {
	word, bits := f.locate(order)
	*word |= bits
}

func (f filter) mayHave(order uint32) bool {
	if len(f) == 0 {
		return false
	}
	word, bits := f.locate(order)
	return *word&bits == bits
}
