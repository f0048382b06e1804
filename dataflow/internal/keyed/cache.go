// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements the cache of operators that store one entry for each key.
//
// The changes between two snapshots are a generation. An entry that has changed stays in the cache, even if it is empty, until its
// generation is committed. A key that the cache lacks therefore has its current state in the store.

import (
	"fmt"
	"unsafe"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
)

type entry[S any] struct {
	state S
	// reminded has the times of the key's valid reminders.
	reminded dueTimes
	// generation is that of the last change.
	generation int64
	size       meter
	// empty says that the key needs no entry in the store, and stored that it has one as of the last snapshot.
	empty, stored bool
	// unmeasured says that the entry has changed since its size was measured.
	unmeasured bool
}

type cache[K comparable, S any] struct {
	context graph.Context
	stage   *Stage[K]
	states  codec.Codec[S]
	table   table[K, entry[S]]
	// changed has the keys and orders of the current generation.
	changed columns[K, struct{}]
	// generation is the current one, and committed is the last that the store shows.
	generation, committed int64
	// partial says that the store may have keys that the cache lacks.
	partial bool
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
		return nil, fmt.Errorf("the key %.200s has %d bytes, but a key must have less than %d", fmt.Sprint(key), len(c.name)-1, maxKeyBytes)
	}
	return c.name, nil
}

// get returns a key's entry, which is valid until the next call of get or trim.
func (c *cache[K, S]) get(key K, order uint32) (*entry[S], error) {
	at := c.table.find(key, order)
	e := &c.table.values[at.index()]
	if !at.fresh() {
		return e, nil
	}
	e.reminded, e.empty = never(), true
	if c.partial {
		if err := c.load(key, e); err != nil {
			return nil, err
		}
	}
	e.size.bytes = c.measure(key, e)
	if c.bytes += e.size.bytes; e.stored {
		c.loaded += e.size.bytes
	}
	return e, nil
}

func (c *cache[K, S]) load(key K, e *entry[S]) error {
	name, err := c.nameOf(key)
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
		return fmt.Errorf("read the state of the key %.200s: %w", fmt.Sprint(key), err)
	}
	return nil
}

func (c *cache[K, S]) measure(key K, e *entry[S]) int64 {
	c.key = key
	// A table is about half full.
	return int64(2*unsafe.Sizeof(*e)+unsafe.Sizeof(key)-unsafe.Sizeof(e.state)) + int64(c.stage.keys.Size(&c.key)+c.states.Size(&e.state))
}

// update notes that an entry has changed.
func (c *cache[K, S]) update(key K, order uint32, e *entry[S]) {
	if e.generation != c.generation {
		if e.generation > c.committed {
			c.sealed -= e.size.bytes
		}
		e.generation = c.generation
		c.dirty += e.size.bytes
		c.changed.keys, c.changed.orders = append(c.changed.keys, key), append(c.changed.orders, order)
	}
	if e.unmeasured = true; e.size.due(1) {
		c.resize(key, e)
	}
}

// resize measures an entry of the current generation again.
func (c *cache[K, S]) resize(key K, e *entry[S]) {
	size := c.measure(key, e)
	c.bytes += size - e.size.bytes
	c.dirty += size - e.size.bytes
	e.size.set(size)
	e.unmeasured = false
}

// snapshot writes the current generation, and begins the next.
func (c *cache[K, S]) snapshot(changes *stateapi.Batch) error {
	for i, key := range c.changed.keys {
		if i%prefetchRows == 0 {
			c.table.prefetch(c.changed.orders[i:min(i+prefetchRows, len(c.changed.orders))])
		}
		e := &c.table.values[c.table.find(key, c.changed.orders[i]).index()]
		name, err := c.nameOf(key)
		if err != nil {
			return err
		}
		if e.unmeasured {
			c.resize(key, e)
		}
		if e.empty {
			if c.emptied++; e.stored {
				changes.Delete(name)
			}
		} else {
			if c.data, err = c.states.Append(appendTimes(c.data[:0], e.reminded[:]), &e.state); err != nil {
				return fmt.Errorf("encode the state of the key %.200s: %w", fmt.Sprint(key), err)
			}
			if err := putState(changes, name, c.data, &c.key); err != nil {
				return err
			}
		}
		e.stored = !e.empty
	}
	clear(c.changed.keys)
	c.changed.keys, c.changed.orders = c.changed.keys[:0], c.changed.orders[:0]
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
	keep := func(e *entry[S]) bool { return e.generation > c.committed || e.stored && !evict }
	kept := 0
	for i, order := range c.table.orders {
		switch e := &c.table.values[i]; {
		case order == 0:
		case keep(e):
			kept++
		default:
			c.bytes -= e.size.bytes
			c.partial = c.partial || e.stored
		}
	}
	c.table.rebuild(2*kept+4, keep)
	c.emptied = 0
}
