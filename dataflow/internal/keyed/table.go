// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements the hash table of combiners, panes and caches.

import "unsafe"

// slot is an index into a table's columns, with a flag for a key that has just been inserted. The value of such a key is zero.
type slot uint32

const freshSlot slot = 1 << 31

func (s slot) index() int  { return int(s &^ freshSlot) }
func (s slot) fresh() bool { return s&freshSlot != 0 }

// The spreads of tables. Keys often pass from one table to another in the order of their slots, so each use has its own.
const (
	inOrder        = 1
	combinerSpread = 0x9e3779b1
	mergeSpread    = 0x85ebca6b
)

// table is a hash table with linear probing and without deletion. It has a column for each field, so it contains no pointers unless the
// keys or values do, and an aggregate can update a whole batch of values without knowing the type of the keys.
type table[K comparable, V any] struct {
	// orders has 0 in empty slots.
	orders []uint32
	keys   []K
	values []V
	len    int
	// spread multiplies an order before it is scaled to a slot. With inOrder, the slots are nearly sorted by order.
	spread uint32
	// fetched keeps the compiler from removing the reads of prefetch.
	fetched byte
}

func (t *table[K, V]) home(order uint32) int {
	return int(uint64(order*t.spread) * uint64(len(t.orders)) >> 32)
}

// locate finds or inserts the first len(at) keys, and sets their slots in at. It stops early if the table is full, and returns the number
// of slots that it has set.
func (t *table[K, V]) locate(keys []K, orders []uint32, at []slot) int {
	size := len(t.orders)
	if size == 0 {
		return 0
	}
	tableOrders, tableKeys, spread := t.orders, t.keys[:size], t.spread
	keys, orders = keys[:len(at)], orders[:len(at)]
	for n, order := range orders {
		for i := int(uint64(order*spread) * uint64(size) >> 32); ; {
			found := tableOrders[i]
			if found == order && tableKeys[i] == keys[n] {
				at[n] = slot(i)
				break
			}
			if found == 0 {
				if t.len >= capacity(size, spread) {
					return n
				}
				tableOrders[i], tableKeys[i], at[n] = order, keys[n], slot(i)|freshSlot
				t.len++
				break
			}
			if i++; i == size {
				i = 0
			}
		}
	}
	return len(at)
}

// hasOrder reports whether the table has a key of an order.
func (t *table[K, V]) hasOrder(order uint32) bool {
	for step := range t.orders {
		if found := t.orders[(t.home(order)+step)%len(t.orders)]; found == order || found == 0 {
			return found == order
		}
	}
	return false
}

// prefetchRows is the number of rows whose slots fit the processor's first-level cache, and prefetchSlots the size from which a table is
// unlikely to be in its caches, which all key groups share.
const prefetchRows, prefetchSlots = 128, 2048

// prefetch reads the home slots of some orders. Unlike those of locate, these reads do not depend on each other, so their cache misses overlap.
func (t *table[K, V]) prefetch(orders []uint32) {
	if len(t.orders) < prefetchSlots {
		return
	}
	var sum byte
	for _, order := range orders {
		i := t.home(order)
		sum += byte(t.orders[i]) + edges(&t.keys[i]) + edges(&t.values[i])
	}
	t.fetched = sum
}

// edges adds the first and the last byte of a value.
func edges[T any](value *T) byte {
	size := unsafe.Sizeof(*value)
	if size == 0 {
		return 0
	}
	return *(*byte)(unsafe.Pointer(value)) + *(*byte)(unsafe.Add(unsafe.Pointer(value), size-1))
}

// capacity returns the number of keys that fit a table. Small tables are sparser, because there a collision costs more than the memory.
// That is most true of a combiner, which sees every record.
func capacity(size int, spread uint32) int {
	switch {
	case spread == combinerSpread && size >= 16 && size <= 1024:
		return size / 6
	case size <= 1024:
		return size / 2
	}
	return size - size/4
}

// find returns the slot of one key, which it inserts if necessary.
func (t *table[K, V]) find(key K, order uint32) slot {
	if len(t.orders) > 0 {
		if i := t.home(order); t.orders[i] == order && t.keys[i] == key {
			return slot(i)
		}
	}
	keys, orders, at := [1]K{key}, [1]uint32{order}, [1]slot{}
	for t.locate(keys[:], orders[:], at[:]) == 0 {
		t.grow()
	}
	return at[0]
}

func (t *table[K, V]) grow() {
	size := max(2*len(t.orders), 4)
	if size > 1<<15 {
		size -= size / 4
	}
	t.rebuild(size)
}

// rebuild moves the entries into new columns that must have room for them.
func (t *table[K, V]) rebuild(size int) {
	old := *t
	*t = table[K, V]{orders: make([]uint32, size), keys: make([]K, size), values: make([]V, size), spread: t.spread}
	for from, order := range old.orders {
		if order == 0 {
			continue
		}
		i := t.home(order)
		for t.orders[i] != 0 {
			if i++; i == size {
				i = 0
			}
		}
		t.orders[i], t.keys[i], t.values[i] = order, old.keys[from], old.values[from]
		t.len++
	}
}

// reset empties the table. It keeps the memory only if that was well used, so its cost is proportional to the number of keys.
func (t *table[K, V]) reset() {
	if t.len < len(t.orders)/16 {
		*t = table[K, V]{spread: t.spread}
	}
	clear(t.orders)
	clear(t.keys)
	clear(t.values)
	t.len = 0
}

// between returns the slots whose order is at least from and less than to, in the memory of at.
func (t *table[K, V]) between(from, to uint64, at []slot) []slot {
	if t.len == 0 {
		return at[:0]
	}
	at = resized(at, t.len+1)
	size, found := len(t.orders), 0
	i, homes := 0, size
	if t.spread == inOrder {
		i = t.home(uint32(from))
		homes = t.home(uint32(to-1)) - i + 1
	}
	from = max(from, 1)
	// A key is no further from its home than the next empty slot.
	for n := 0; n < size && (n < homes || t.orders[i] != 0); n++ {
		// This counts without a branch, which could not be predicted. A difference has its top bit set if it is negative.
		order := uint64(t.orders[i])
		at[found] = slot(i)
		found += int(((order - to) &^ (order - from)) >> 63)
		if i++; i == size {
			i = 0
		}
	}
	return at[:found]
}

// copyTo replaces the contents of c by the entries in the given slots.
func (t *table[K, V]) copyTo(c *columns[K, V], at []slot) {
	c.keys, c.orders, c.values = resized(c.keys, len(at)), resized(c.orders, len(at)), resized(c.values, len(at))
	for n, i := range at {
		c.keys[n], c.orders[n], c.values[n] = t.keys[i], t.orders[i], t.values[i]
	}
}

// slots is working memory for absorb. It is small enough for the table's entries to stay in the processor's cache between the two loops.
type slots [prefetchRows]slot

// absorb folds the rows of c from from up to to into the accumulators of their keys.
func absorb[K comparable, V, A any](t *table[K, A], c *columns[K, V], from, to int, fold step[V, A], at *slots) {
	defer annotateOverflow(c.keys, &from)
	for from < to {
		wanted := min(to-from, len(at))
		t.prefetch(c.orders[from : from+wanted])
		n := t.locate(c.keys[from:], c.orders[from:], at[:wanted])
		var times []int64
		if len(c.times) > 0 {
			times = c.times[from : from+n]
		}
		fold(t.values, at[:n], c.values[from:from+n], times)
		if from += n; n < wanted {
			t.grow()
		}
	}
}

// partials is a table of accumulators that knows its size.
type partials[K comparable, A any] struct {
	table[K, A]
	// indirect measures what the keys and accumulators point to.
	indirect meter
	// bytes is the estimated memory.
	bytes int64
}

// measure updates the size after some updates, and returns its growth.
func (p *partials[K, A]) measure(l *lane[K, A], updates int) int64 {
	if !l.flat && p.indirect.due(updates) {
		var bytes int64
		for i, order := range p.orders {
			if order != 0 {
				bytes += int64(l.indirect(&p.keys[i], &p.values[i]))
			}
		}
		p.indirect.set(bytes)
	}
	const overhead = 256
	before := p.bytes
	p.bytes = overhead + int64(p.len)*int64(l.rowBytes+4)*3/2 + p.indirect.bytes
	return p.bytes - before
}

func (p *partials[K, A]) reset() {
	p.table.reset()
	p.indirect, p.bytes = meter{}, 0
}
