// SPDX-License-Identifier: Apache-2.0

// This file reads a namespace whose table lacks commits because shared memory is full.
//
// Such a namespace is starved. Its content is still fully known: it is the table, or the snapshot on disk if there was no room for a table
// at all, followed by the queued commits. A reader combines the two for one small hash range at a time, in the process's own memory.

package shard

import (
	"cmp"
	"context"
	"errors"
	"math/bits"
	"slices"
	"sort"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/stateapi/table"
)

const (
	// scratchCapacity is the address space of a scratch table.
	scratchCapacity = 64 << 30
	// windowOperations is the number of queued operations above which a window is halved.
	windowOperations = 4096
	// allCommits makes a window include the whole queue.
	allCommits = ^uint64(0)
)

// window is a table that is up to date for the hashes from first to last. It is valid until close, and while the namespace's mu is held.
type window struct {
	*table.Table
	first, last uint64
	scratch     *arena.Arena // nil if Table is the namespace's own
}

func (w window) close() {
	if w.scratch != nil {
		_ = w.scratch.Close() // It only unmaps private memory.
	}
}

// clamp limits the hash that follows a segment of the window's table to the end of the window. 0 is the end of all hashes.
func (w window) clamp(next uint64) uint64 { return min(next-1, w.last) + 1 }

// queuedOperation is a put or a delete of a queued commit.
type queuedOperation struct {
	hash       uint64
	commit     uint64
	order      int // its place among all operations of the queue
	kind       byte
	key, value []byte
}

// queueIndex has the operations of the commits from first to last, sorted by hash.
type queueIndex struct {
	first, last uint64
	operations  []queuedOperation
}

// starved reports whether the table is behind for lack of memory. The caller holds mu.
func (n *namespace) starved() bool { return errors.Is(n.fault, stateapi.ErrNoRoom) }

// lockReadable waits until Store.window can show all commits. It returns with mu held, unless it returns an error.
func (n *namespace) lockReadable(ctx context.Context) error {
	return n.lockCommitted(ctx, n.lockCurrent)
}

// lockCommitted calls lock, which is lockCurrent or lockApplied, but accepts a starved namespace too.
func (n *namespace) lockCommitted(ctx context.Context, lock func(context.Context) error) error {
	for {
		err := lock(ctx)
		if !errors.Is(err, stateapi.ErrNoRoom) {
			return err
		}
		n.mu.Lock()
		if n.starved() && !n.gone {
			return nil
		}
		n.mu.Unlock()
	}
}

// window returns the content around a hash as of a commit. If the table has later commits, it shows those too. The caller holds mu.
func (s *Store) window(n *namespace, hash, commit uint64) (window, error) {
	if !n.starved() {
		return window{Table: n.table, last: ^uint64(0)}, nil
	}
	cleared := uint64(0) // the last queued commit that removes all keys
	for _, c := range n.queue {
		if c.clear && c.commit <= commit {
			cleared = c.commit
		}
	}
	operations, err := n.queuedOperations()
	if err != nil {
		return window{}, err
	}
	depth := n.storedDepth(hash)
	operations = operationsIn(operations, hash, depth)
	for len(operations) > windowOperations && operations[0].hash != operations[len(operations)-1].hash {
		depth++
		operations = operationsIn(operations, hash, depth)
	}
	w, err := s.newWindow(int(n.saved.Def.Shards), hash, depth)
	if err != nil {
		return window{}, err
	}
	if cleared == 0 {
		err = s.installStored(n, w, depth)
	}
	if err == nil {
		err = w.apply(operations, cleared, commit)
	}
	if err != nil {
		w.close()
		return window{}, err
	}
	return w, nil
}

// newWindow returns an empty scratch table for the hashes that share their first depth bits with hash.
func (s *Store) newWindow(shards int, hash uint64, depth uint8) (window, error) {
	scratch, err := arena.Private(scratchCapacity)
	if err != nil {
		return window{}, err
	}
	w := window{scratch: scratch}
	w.first, w.last = rangeAround(hash, depth)
	if w.Table, err = table.New(scratch, newID(), shards, &s.config.Table); err != nil {
		w.close()
		return window{}, err
	}
	return w, nil
}

// rangeAround returns the first and the last hash that share their first depth bits with hash.
func rangeAround(hash uint64, depth uint8) (first, last uint64) {
	rest := ^uint64(0) >> depth
	return hash &^ rest, hash | rest
}

// storedDepth returns the depth of the segment or image that holds a hash, or of a range around it that has none. The caller holds mu.
func (n *namespace) storedDepth(hash uint64) uint8 {
	if n.table != nil {
		stored, _ := n.table.Segment(hash)
		return stored.Depth
	}
	depth := 0
	for _, i := range n.saved.Images {
		shared := bits.LeadingZeros64(i.Prefix ^ hash)
		depth = max(depth, min(shared+1, int(i.Depth)))
	}
	return uint8(depth)
}

// installStored fills a window from the namespace's table, or from its snapshot if it has none. The caller holds mu.
func (s *Store) installStored(n *namespace, w window, depth uint8) error {
	install := func(image []byte) error { return w.InstallIn(image, w.first, depth) }
	if n.table != nil {
		image, ok, err := n.table.Image(nil, w.first)
		if err != nil || !ok {
			return err
		}
		return install(image.Bytes)
	}
	var images []image
	for _, i := range n.saved.Images {
		if first, last := rangeAround(i.Prefix, i.Depth); first <= w.last && last >= w.first {
			images = append(images, i)
		}
	}
	return s.eachImage(s.ctx, images, install) // Snapshots keep the files of a namespace that has a fault.
}

// apply applies the operations of the commits above after and up to until, in their original order.
func (w window) apply(operations []queuedOperation, after, until uint64) error {
	operations = slices.Clone(operations)
	slices.SortFunc(operations, func(a, b queuedOperation) int { return cmp.Compare(a.order, b.order) })
	for _, o := range operations {
		var err error
		switch {
		case o.commit <= after || o.commit > until:
		case o.kind == stateapi.OpDelete:
			err = w.Delete(o.key)
		default:
			err = w.Put(o.key, o.value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// queuedOperations returns the operations of the queue, sorted by hash. The caller holds mu.
func (n *namespace) queuedOperations() ([]queuedOperation, error) {
	if len(n.queue) == 0 {
		return nil, nil
	}
	index := &queueIndex{first: n.queue[0].commit, last: n.queue[len(n.queue)-1].commit}
	if n.index != nil && n.index.first == index.first && n.index.last == index.last {
		return n.index.operations, nil
	}
	for _, c := range n.queue {
		if c.clear {
			continue
		}
		err := stateapi.Operations(c.batch, func(kind byte, key, value []byte) error {
			o := queuedOperation{hash: segment.Hash(key), commit: c.commit, order: len(index.operations), kind: kind, key: key, value: value}
			index.operations = append(index.operations, o)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	slices.SortFunc(index.operations, func(a, b queuedOperation) int { return cmp.Compare(a.hash, b.hash) })
	n.index = index
	return index.operations, nil
}

// operationsIn returns the part of sorted operations whose hashes share their first depth bits with hash.
func operationsIn(sorted []queuedOperation, hash uint64, depth uint8) []queuedOperation {
	first, last := rangeAround(hash, depth)
	from := sort.Search(len(sorted), func(i int) bool { return sorted[i].hash >= first })
	to := sort.Search(len(sorted), func(i int) bool { return sorted[i].hash > last })
	return sorted[from:to]
}

// image is Table.Image on the window around hash. The range that it describes may be narrower than that of the image's bytes, which then
// have no keys outside it. The caller holds mu.
func (s *Store) image(n *namespace, dst []byte, hash, commit uint64) (image table.Image, ok bool, err error) {
	w, err := s.window(n, hash, commit)
	if err != nil {
		return table.Image{Bytes: dst}, false, err
	}
	defer w.close()
	image, ok, err = w.Image(dst, hash)
	if depth := uint8(bits.LeadingZeros64(w.first ^ w.last)); image.Depth < depth {
		image.Prefix = w.first
		image.Depth = depth
		image.Next = w.last + 1
	}
	return image, ok, err
}

// view reads single keys of a namespace with all its commits. It is valid until close, and while the namespace's mu is held.
type view struct {
	store   *Store
	n       *namespace
	current window
}

func (v *view) close() { v.current.close() }

// tableOf returns a table that is up to date for a key, until the next call.
func (v *view) tableOf(key []byte) (_ *table.Table, err error) {
	if !v.n.starved() {
		return v.n.table, nil
	}
	hash := segment.Hash(key)
	if v.current.Table == nil || hash < v.current.first || hash > v.current.last {
		v.current.close()
		v.current, err = v.store.window(v.n, hash, allCommits)
	}
	return v.current.Table, err
}

// get appends the value of a key to dst.
func (v *view) get(dst, key []byte) (value []byte, found bool, err error) {
	if o := v.n.overlayOf(key); o != nil {
		have, known := o.get(key)
		if !known {
			return dst, false, errLoading
		}
		return append(dst, have.Bytes...), have.Found, nil
	}
	t, err := v.tableOf(key)
	if err != nil {
		return dst, false, err
	}
	return t.Get(dst, key)
}

// get is view.get for one key. The caller holds mu.
func (s *Store) get(n *namespace, dst, key []byte) (value []byte, found bool, err error) {
	v := view{store: s, n: n}
	defer v.close()
	return v.get(dst, key)
}
