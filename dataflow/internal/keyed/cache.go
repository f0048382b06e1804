// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements the cache of operators that store one entry for each key.
//
// The changes between two snapshots are a generation. An entry that has changed stays in the cache, even if it is empty, until its
// generation is committed. A key that the cache lacks therefore has its current state in the store.

import (
	"fmt"
	"unsafe"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
)

// filterShare is the ratio of a cache's memory to that of its filter.
const filterShare = 16

type entry[K comparable, S any] struct {
	key   K
	state S
	// reminded has the times of the key's valid reminders.
	reminded dueTimes
	// generation is that of the last change.
	generation int64
	size       meter
	// index is the entry's own, and order that of its key.
	index, order uint32
	// empty says that the key needs no entry in the store, and stored that it has one as of the last snapshot.
	empty, stored bool
	// unmeasured says that the entry has changed since its size was measured.
	unmeasured bool
}

type cache[K comparable, S any] struct {
	context graph.Context
	stage   *Stage[K]
	states  codec.Codec[S]
	// check, if not nil, refuses a state that would not mean the same after decoding.
	check func(*S) error
	// overlaps, if not nil, finds a state whose slices share memory. That is harmless unless they are changed, so it is only a warning.
	overlaps func(*S) bool
	sharing  sharing[K, S]
	// entries are in the order in which they were loaded, and table has the index of each key's entry. Entries are large, so this keeps the
	// table's empty slots cheap, and it puts the keys of the same period next to each other.
	entries []entry[K, S]
	table   table[K, uint32]
	// changed has the indexes of the current generation.
	changed []uint32
	// generation is the current one, and committed is the last that the store shows.
	generation, committed int64
	// absent has the keys that the store has and the cache may lack, which are those that were restored or evicted. If unfiltered is set,
	// that can be any key.
	absent     filter
	unfiltered bool
	// refilling is set while absent lacks the restored keys whose hashes in the store are from refillAt on.
	refilling bool
	refillAt  uint64
	// bytes is the size of all entries, dirty that of the current generation, and sealed that of the one that is being committed.
	bytes, dirty, sealed int64
	// loaded counts the bytes of the entries that were read from the store.
	loaded int64
	// emptied estimates the number of entries that are empty.
	emptied int

	key        K
	name, data []byte
}

// nameOf returns the store's key for a key. It is valid until the next call.
func (c *cache[K, S]) nameOf(key K) (name []byte, err error) {
	c.key = key
	if c.name, err = c.stage.keys.Append(append(c.name[:0], keyPrefix), &c.key); err != nil {
		return nil, fmt.Errorf("encode a key: %w", err)
	}
	if len(c.name) > maxKeyBytes {
		return nil, fmt.Errorf("%w: the key %.200s has %d bytes, but a key must have less than %d", graph.ErrHalted, fmt.Sprint(key), len(c.name)-1, maxKeyBytes)
	}
	return c.name, nil
}

// prefetch reads the entries that are in the home slots of some orders, so that their cache misses overlap.
func (c *cache[K, S]) prefetch(orders []uint32) {
	if len(c.table.orders) < prefetchSlots {
		return
	}
	c.table.prefetch(orders)
	for _, order := range orders {
		if i := c.table.home(order); c.table.orders[i] == order {
			c.table.fetched += edges(&c.entries[c.table.values[i]])
		} else if c.absent != nil {
			word, _ := c.absent.locate(order)
			c.table.fetched += byte(*word)
		}
	}
}

// get returns a key's entry, which is valid until the next call of get or trim.
func (c *cache[K, S]) get(key K, order uint32) (*entry[K, S], error) {
	at := c.table.find(key, order)
	if !at.fresh() {
		return &c.entries[c.table.values[at.index()]], nil
	}
	index := uint32(len(c.entries))
	c.table.values[at.index()] = index
	c.entries = append(c.entries, entry[K, S]{key: key, index: index, order: order, reminded: never(), empty: true})
	e := &c.entries[index]
	if c.unfiltered || c.refilling || c.absent.mayHave(order) {
		if err := c.load(e); err != nil {
			return nil, err
		}
	}
	if e.stored {
		e.size.bytes = c.measure(e)
		c.loaded += e.size.bytes
	} else {
		e.size.bytes = c.measureEmpty(e)
	}
	c.bytes += e.size.bytes
	return e, nil
}

// restoreKey notes that the store has an entry with this encoded key.
func (c *cache[K, S]) restoreKey(encoded []byte) {
	// A key that encodes itself may come back with other fields, and so with another order.
	if c.unfiltered = c.unfiltered || c.stage.keys.Custom || atEnd(c.stage.keys.Decode(encoded, &c.key)) != nil; !c.unfiltered {
		c.markAbsent(c.stage.order(c.stage.hash(c.key)))
	}
}

// refill adds a few more of the store's keys to the filter, after an open that has not scanned them. A key that is stored meanwhile is in
// the cache, and joins the filter when it is evicted.
func (c *cache[K, S]) refill() {
	if !c.refilling || c.unfiltered {
		return
	}
	state, cataloged := c.context.State().(graph.CatalogedState)
	if !cataloged {
		return
	}
	next, ok := state.KeysFrom(c.refillAt, func(key []byte) {
		if len(key) > 0 && key[0] == keyPrefix {
			c.restoreKey(key[1:])
		}
	})
	if ok {
		c.refillAt = next
		c.refilling = next != 0
	}
}

func (c *cache[K, S]) markAbsent(order uint32) {
	if c.unfiltered {
		return
	}
	if c.absent == nil {
		c.absent = newFilter(c.context.Memory() / filterShare)
	}
	c.absent.add(order)
}

func (c *cache[K, S]) load(e *entry[K, S]) error {
	name, err := c.nameOf(e.key)
	if err != nil {
		return err
	}
	if c.data, e.stored, err = c.context.State().Get(c.data[:0], name); err == nil && e.stored {
		var rest []byte
		if rest, err = decodeTimes(c.data, e.reminded[:]); err == nil {
			e.empty, err = false, atEnd(c.states.Decode(rest, &e.state))
		}
	}
	if err != nil {
		return fmt.Errorf("read the state of the key %.200s: %w", fmt.Sprint(e.key), err)
	}
	return nil
}

func (c *cache[K, S]) measure(e *entry[K, S]) int64 {
	return c.measureEmpty(e) + int64(c.states.Indirect(&e.state))
}

// measureEmpty leaves out what the state points to.
func (c *cache[K, S]) measureEmpty(e *entry[K, S]) int64 {
	// The table is about half full, and the entries have up to a quarter of spare room.
	size := int64(2*(unsafe.Sizeof(e.key)+8) + unsafe.Sizeof(*e)*5/4)
	if !c.stage.keys.Flat {
		size += int64(c.stage.keys.Indirect(&e.key))
	}
	return size
}

// update notes that an entry has changed.
func (c *cache[K, S]) update(e *entry[K, S]) {
	if e.generation != c.generation {
		if e.generation > c.committed {
			c.sealed -= e.size.bytes
		}
		e.generation = c.generation
		c.dirty += e.size.bytes
		c.changed = append(c.changed, e.index)
	}
	if e.unmeasured = true; e.size.due(1) {
		c.resize(e)
	}
}

// resize measures an entry of the current generation again.
func (c *cache[K, S]) resize(e *entry[K, S]) {
	size := c.measure(e)
	c.bytes += size - e.size.bytes
	c.dirty += size - e.size.bytes
	e.size.set(size)
	e.unmeasured = false
}

// A search for overlapping slices costs as much as an encoding. It looks at sampledKeys keys, in at least one of sampledEvery checkpoints.
const sampledKeys, sampledEvery = 16, 64

func (c *cache[K, S]) sampled() bool {
	g := c.generation
	return g&(g-1) == 0 || g%sampledEvery == 0
}

func (c *cache[K, S]) warnOfOverlap(e *entry[K, S]) {
	if c.overlaps != nil && c.sampled() && c.overlaps(&e.state) {
		c.overlaps = nil
		c.context.Log().Warn("two slices in a key's state share elements, but will be separate after a restart; "+
			"if they are changed, keep indexes or copies instead", zap.String("key", fmt.Sprintf("%.200s", fmt.Sprint(e.key))))
	}
}

func (c *cache[K, S]) prefetchEntries(indexes []uint32) {
	for _, index := range indexes {
		c.table.fetched += edges(&c.entries[index])
	}
	for _, index := range indexes {
		c.table.fetched += c.states.Prefetch(&c.entries[index].state)
	}
}

// snapshot writes the current generation, and begins the next.
func (c *cache[K, S]) snapshot(changes *stateapi.Batch) error {
	for i, index := range c.changed {
		if i%prefetchRows == 0 {
			c.prefetchEntries(c.changed[i:min(i+prefetchRows, len(c.changed))])
		}
		e := &c.entries[index]
		name, err := c.nameOf(e.key)
		if err != nil {
			return err
		}
		if e.unmeasured {
			c.resize(e)
		}
		if e.empty {
			if c.emptied++; e.stored {
				changes.Delete(name)
			}
		} else {
			if c.data, err = c.states.Append(appendTimes(c.data[:0], e.reminded[:]), &e.state); err == nil && c.check != nil {
				err = c.check(&e.state)
			}
			if err != nil {
				return fmt.Errorf("encode the state of the key %.200s: %w", fmt.Sprint(e.key), err)
			}
			if err := putState(changes, name, c.data, &c.key); err != nil {
				return err
			}
			if i < sampledKeys {
				c.warnOfOverlap(e)
			}
		}
		e.stored = !e.empty
	}
	if c.changed = c.changed[:0]; c.sampled() {
		c.sharing.arm()
	}
	c.generation, c.sealed, c.dirty = c.generation+1, c.sealed+c.dirty, 0
	return nil
}

// commit notes that the store shows the last snapshot.
func (c *cache[K, S]) commit() { c.committed, c.sealed = c.generation-1, 0 }

// trim evicts all clean entries if the cache is too large, or the empty ones among them if those are many. Either frees a fixed share of the
// table, which pays for rebuilding it.
func (c *cache[K, S]) trim() {
	clean := c.bytes - c.dirty - c.sealed
	evict := c.bytes > c.context.Memory()
	if 4*clean <= c.bytes || !evict && (2*c.emptied <= c.table.len || c.sealed > 0) {
		return
	}
	all := c.entries
	c.entries, c.changed, c.emptied = all[:0], c.changed[:0], 0
	for i := range all {
		if e := &all[i]; e.generation > c.committed || e.stored && !evict {
			c.entries = append(c.entries, *e)
		} else {
			c.bytes -= e.size.bytes
			if e.stored {
				c.markAbsent(e.order)
			}
		}
	}
	// A cache that was full will fill again, so it keeps its memory, unless a burst of changes has made that much more than its share.
	if evict && int64(cap(all))*int64(unsafe.Sizeof(all[0])) <= 2*c.context.Memory() {
		clear(all[len(c.entries):])
		c.table.reset()
	} else {
		c.entries, c.table = append([]entry[K, S](nil), c.entries...), table[K, uint32]{spread: inOrder}
		c.table.rebuild(2*len(c.entries) + 4)
	}
	for i := range c.entries {
		e := &c.entries[i]
		e.index = uint32(i)
		at := c.table.find(e.key, e.order)
		if c.table.values[at.index()] = e.index; e.generation == c.generation {
			c.changed = append(c.changed, e.index)
		}
	}
}
