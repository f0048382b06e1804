// SPDX-License-Identifier: Apache-2.0

// This file lets clients use a namespace while its table is being filled, after a recovery or a reboot.
//
// The table is filled shard by shard. Until a shard has arrived, its commits go to an overlay, and a key that is not in the overlay is
// looked up at the Source (load_read.go). When the shard has arrived, its overlay is applied to the table. The invariants are:
//
//   - The overlay has every change of the shard since the load began. A key that it lacks has therefore kept its value, so the Source and
//     the images may be of any later moment, and a shard whose transfer breaks can begin again from another replica.
//   - A failed look-up is repeated. It never means that the key is absent.
//   - A partial table is not mapped by clients, and is in no snapshot, cut or export. Whatever needs all keys waits in lockCurrent.

package shard

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/stateapi/table"
)

// sliceOperations is how many operations of an arriving batch are applied at a time, while readers wait for the namespace.
const sliceOperations = 64

// ErrLoadEnded is the result of adding to a Load that needs nothing more, or has been given up.
var ErrLoadEnded = errors.New("the load of the state has ended")

// errLoading refuses what needs all keys and cannot wait for them.
var errLoading = fmt.Errorf("it is still being loaded: %w", stateapi.ErrNotReady)

// Load fills the table of a namespace that may already be in use. It is safe for concurrent use.
type Load struct {
	store  *Store
	n      *namespace
	source Source
	work   *Work
	began  time.Time
	depth  uint8         // the number of hash bits that select a shard
	done   chan struct{} // closed when the load has ended

	// Guarded by the namespace's mu.
	overlays []*overlay    // by shard; nil once the shard has arrived
	missing  int           // the number of shards that have not arrived
	changed  chan struct{} // closed and replaced when a shard arrives or the load ends
	err      error         // why the load was given up
}

// beginLoad makes all shards of a namespace missing. Its table must be empty. The load ends work.
func (s *Store) beginLoad(n *namespace, source Source, work *Work) *Load {
	shards := n.table.Shards()
	l := &Load{
		store: s, n: n, source: source, work: work, began: time.Now(), depth: uint8(bits.TrailingZeros(uint(shards))),
		done: make(chan struct{}), overlays: make([]*overlay, shards), missing: shards, changed: make(chan struct{}),
	}
	for i := range l.overlays {
		l.overlays[i] = newOverlay()
	}
	n.load = l
	return l
}

// BeginLoad lets Finish be called before the keys have arrived. They must then be added through the Load.
func (a *Adopting) BeginLoad(source Source) *Load { return a.store.beginLoad(a.n, source, a.work) }

// Done is closed when the load has ended.
func (l *Load) Done() <-chan struct{} { return l.done }

// Err returns why a load was given up, or nil.
func (l *Load) Err() error {
	l.n.mu.Lock()
	defer l.n.mu.Unlock()
	return l.err
}

// Lacks reports whether a shard has yet to arrive.
func (l *Load) Lacks(shard int) bool {
	l.n.mu.Lock()
	defer l.n.mu.Unlock()
	return l.n.load == l && l.overlays[shard] != nil
}

func (l *Load) shardOf(key []byte) int { return shardOfHash(segment.Hash(key), l.depth) }

func shardOfHash(hash uint64, depth uint8) int { return int(hash >> 1 >> (63 - depth)) }

// fill changes the table's part of a shard that has not arrived.
func (l *Load) fill(shard int, change func(t *table.Table, prefix uint64) error) error {
	l.n.mu.Lock()
	defer l.n.mu.Unlock()
	if l.n.load != l || l.overlays[shard] == nil {
		return ErrLoadEnded
	}
	prefix, _ := shardRange(shard, len(l.overlays))
	return change(l.n.table, prefix)
}

// Install adds a shard's keys from an image that was validated before it was written. It verifies only the checksums.
func (l *Load) Install(shard int, image []byte) error {
	defer l.takeProcessor()()
	l.work.Advance(len(image))
	valid, err := table.ValidateOwn(image) // outside the lock, because readers need it
	if err != nil {
		return err
	}
	return l.fill(shard, func(t *table.Table, prefix uint64) error { return t.InstallValid(valid, prefix, l.depth) })
}

// Apply applies a batch that follows a shard's images.
func (l *Load) Apply(shard int, batch []byte) error {
	defer l.takeProcessor()()
	l.work.Advance(len(batch))
	var slice stateapi.Batch
	apply := func() error {
		defer slice.Reset()
		return l.fill(shard, func(t *table.Table, _ uint64) error { return t.Apply(slice.Bytes(), t.Position()) })
	}
	err := stateapi.Operations(batch, func(kind byte, key, value []byte) error {
		if kind == stateapi.OpPut {
			slice.Put(key, value)
		} else {
			slice.Delete(key)
		}
		if slice.Len() < sliceOperations {
			return nil
		}
		return apply()
	})
	if err != nil {
		return err
	}
	return apply()
}

// Clear removes what has been added of a shard.
func (l *Load) Clear(shard int) error {
	return l.fill(shard, func(t *table.Table, prefix uint64) error { return t.Clear(prefix, l.depth) })
}

// Override applies a batch as if a client had committed it, so that it wins over whatever arrives.
func (l *Load) Override(batch []byte) error {
	l.n.mu.Lock()
	defer l.n.mu.Unlock()
	if l.n.load != l {
		return l.n.table.Apply(batch, l.n.table.Position())
	}
	return l.commit(committed{batch: batch, position: l.n.table.Position()})
}

// Arrived notes that all keys of a shard have been added. The last shard ends the load.
func (l *Load) Arrived(shard int) error {
	return l.fill(shard, func(t *table.Table, _ uint64) error {
		if err := l.overlays[shard].applyTo(t); err != nil {
			return err
		}
		l.overlays[shard] = nil
		l.missing--
		close(l.changed)
		l.changed = make(chan struct{})
		if l.missing == 0 {
			l.end(nil)
		}
		return nil
	})
}

// commit applies a commit to the shards that have arrived, and to the overlays of the others. The caller holds mu.
func (l *Load) commit(c committed) error {
	if c.clear {
		if err := c.into(l.n.table); err != nil {
			return err
		}
		l.end(nil)
		return nil
	}
	var local stateapi.Batch
	err := stateapi.Operations(c.batch, func(kind byte, key, value []byte) error {
		switch o := l.overlays[l.shardOf(key)]; {
		case o != nil:
			o.change(key, Value{Bytes: value, Found: kind == stateapi.OpPut})
		case kind == stateapi.OpPut:
			local.Put(key, value)
		default:
			local.Delete(key)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return l.n.table.Apply(local.Bytes(), c.position)
}

// end ends the load. Without an error, the table is complete and readers may find it. The caller holds mu.
func (l *Load) end(err error) {
	if err == nil {
		l.n.table.Show()
	}
	l.err = err
	l.n.load = nil
	l.overlays = nil
	l.work.End()
	close(l.changed)
	close(l.done)
}

// giveUpLoad ends any load of a namespace whose table is about to be replaced or freed. The caller holds mu.
func (n *namespace) giveUpLoad(why error) {
	if n.load != nil {
		n.load.end(why)
	}
}

// failLoad frees a partial table and schedules a rebuild, which also decides what a lack of room or a damaged file means. The caller
// holds mu.
func (n *namespace) failLoad(s *Store, why error) {
	n.giveUpLoad(why)
	n.table.Free()
	n.table = nil
	n.reload(s, why.Error())
}

// Abandon gives up a load from other machines after Finish, and removes the namespace from this machine. It does nothing if the load has
// ended.
func (l *Load) Abandon(ctx context.Context, why error) error {
	n := l.n
	n.mu.Lock()
	if n.load != l {
		n.mu.Unlock()
		return nil
	}
	l.end(why)
	n.fault = fmt.Errorf("its load was given up (%w): %w", why, stateapi.ErrCorrupt)
	n.queue = nil
	n.mu.Unlock()
	return l.store.removeNamespace(ctx, n)
}

// awaitLoad waits until any load of the namespace has ended.
func (n *namespace) awaitLoad(ctx context.Context) error {
	n.mu.Lock()
	l := n.load
	n.mu.Unlock()
	if l == nil {
		return nil
	}
	select {
	case <-l.done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%s: %w: %w", n, errLoading, ctx.Err())
	}
}

// awaitOverlays delays a change while the overlays are full. Each shard that arrives frees its own.
func (n *namespace) awaitOverlays(ctx context.Context) {
	for ctx.Err() == nil {
		n.mu.Lock()
		l := n.load
		if l == nil || changedBytes(l.overlays) <= maxOverlayBytes {
			n.mu.Unlock()
			return
		}
		changed := l.changed
		n.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}
