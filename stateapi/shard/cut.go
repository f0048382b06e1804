// SPDX-License-Identifier: Apache-2.0

// This file reads a namespace as of one commit while later commits continue.

package shard

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/stateapi/table"
)

const (
	// bucketBits is the number of hash bits by which a Cut groups its old values.
	bucketBits = 12
	// oldValueCost estimates the memory that an old value takes in addition to its key and its bytes.
	oldValueCost = 64
)

// Cut is a view of a namespace as of one commit. It is read once, in hash order.
//
// The table keeps changing. Before the applier changes a key that the Cut has not reached, it saves the key's old value in the Cut. A
// segment's current image, followed by the saved values in its range, therefore gives the content at the Cut's commit. The memory of a
// Cut grows with the number of distinct keys that change, and not with the size of the state.
type Cut struct {
	// Info describes the namespace at the Cut's commit, except that its sizes may be older.
	Info Info
	// Finish holds the transaction ids and the prepared batch.
	Finish Finish

	store *Store
	n     *namespace
	table *table.Table
	room  *atomic.Int64 // the bytes that the cuts of one call may still save

	// Guarded by the namespace's mu.
	next  uint64 // the first hash that has not been read
	old   []map[string]oldValue
	file  *cutFile // nil until room is used up
	taken int64    // from room
	err   error    // why the Cut is no longer maintained
}

type oldValue struct {
	hash  uint64
	value string
	found bool
}

// Piece is the content of one hash range: the keys of Image that are in the range, overridden by the batch Patch. Either may be empty.
type Piece struct {
	Prefix       uint64
	Depth        uint8
	Image, Patch []byte
	Last         bool
}

var errCutClosed = errors.New("the cut has ended")

// Cut begins a cut of each named namespace. The old values that they save go to disk once they exceed memory bytes together.
//
// If hold is positive, no change of these namespaces is answered from its cut until release is called, or until hold has passed. release
// reports whether it came first.
func (s *Store) Cut(ctx context.Context, names []stateapi.Name, memory int64, hold time.Duration) (cuts []*Cut, release func() bool, err error) {
	all := make([]*namespace, len(names))
	for i, name := range names {
		if all[i] = s.find(name); all[i] == nil {
			return nil, nil, fmt.Errorf("the %s is not on this machine: %w", describe(name), stateapi.ErrNotReady)
		}
	}
	release = func() bool { return true }
	if hold > 0 {
		if release, err = holdChanges(ctx, all, hold); err != nil {
			return nil, nil, err
		}
	}
	room := &atomic.Int64{}
	room.Store(memory)
	for _, n := range all {
		c, err := n.beginCut(s, room)
		if err != nil {
			release()
			for _, c := range cuts {
				c.Close()
			}
			return nil, nil, err
		}
		cuts = append(cuts, c)
	}
	return cuts, release, nil
}

// holdChanges takes the change locks of all namespaces, for the given time at most.
func holdChanges(ctx context.Context, all []*namespace, hold time.Duration) (release func() bool, err error) {
	until := time.Now().Add(hold)
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	held := make([]bool, len(all))
	var group errgroup.Group
	for i, n := range all {
		group.Go(func() error {
			if err := n.lockChanges(ctx); err != nil {
				return fmt.Errorf("a change of the %s is still in progress: %w", n, stateapi.ErrNotReady)
			}
			held[i] = true
			return nil
		})
	}
	unlock := func() {
		for i, n := range all {
			if held[i] {
				n.unlockChanges()
			}
		}
	}
	if err := group.Wait(); err != nil {
		unlock()
		return nil, err
	}
	timer := time.AfterFunc(time.Until(until), unlock)
	return func() bool {
		inTime := timer.Stop()
		if inTime {
			unlock()
		}
		return inTime
	}, nil
}

func (n *namespace) beginCut(s *Store, room *atomic.Int64) (*Cut, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.gone:
		return nil, fmt.Errorf("the %s was removed: %w", describe(n.saved.Def.Name), stateapi.ErrNotReady)
	case n.fault != nil && !n.starved():
		return nil, n.faultError()
	case n.load != nil:
		return nil, fmt.Errorf("%s: %w", describe(n.saved.Def.Name), errLoading)
	}
	v := &n.saved
	var stats table.Stats
	if n.table != nil {
		stats = n.table.Stats()
	}
	c := &Cut{
		Info:   Info{Definition: v.Def, Session: v.Session, Commit: v.Commit, Entries: stats.Entries, Bytes: stats.Bytes},
		Finish: Finish{Commit: v.Commit, Prepared: v.Prepared, TxID: v.TxID, Pending: v.Batch, CommittedTx: v.LastTx, HasCommitted: v.HasLast},
		store:  s, n: n, table: n.table, room: room,
	}
	n.cuts = append(n.cuts, c)
	return c, nil
}

// preserve saves, for each cut, the values that a commit is about to replace. The caller holds mu.
func (n *namespace) preserve(change committed) {
	for _, c := range slices.Clone(n.cuts) {
		switch {
		case change.commit <= c.Info.Commit: // it belongs to the cut
		case change.clear:
			c.end(errors.New("all its keys were removed meanwhile"))
		default:
			if err := stateapi.Operations(change.batch, func(_ byte, key, _ []byte) error { return c.save(key) }); err != nil {
				c.end(err)
			}
		}
	}
}

// save remembers the current value of a key, unless the key has been read or saved already.
func (c *Cut) save(key []byte) error {
	hash := segment.Hash(key)
	if !c.lacks(hash, key) {
		return nil
	}
	var small [64]byte
	value, found, err := c.n.table.Get(small[:0], key)
	if err != nil {
		return err
	}
	if c.file == nil && c.room.Load() < int64(oldValueCost+len(key)+len(value)) {
		if c.file, err = newCutFile(c.store.config.Dir, c.Info.Bytes); err != nil {
			return err
		}
	}
	if c.file.takes(hash) {
		return c.file.add(hash, key, value, found)
	}
	c.keep(hash, key, value, found)
	return nil
}

// lacks reports whether a key has neither been read nor has its old value in memory.
func (c *Cut) lacks(hash uint64, key []byte) bool {
	if hash < c.next {
		return false
	}
	if c.old == nil {
		return true
	}
	_, saved := c.old[hash>>(64-bucketBits)][string(key)]
	return !saved
}

// keep puts an old value into memory.
func (c *Cut) keep(hash uint64, key, value []byte, found bool) {
	if c.old == nil {
		c.old = make([]map[string]oldValue, 1<<bucketBits)
	}
	bucket := &c.old[hash>>(64-bucketBits)]
	if *bucket == nil {
		*bucket = map[string]oldValue{}
	}
	(*bucket)[string(key)] = oldValue{hash: hash, value: string(value), found: found}
	c.take(int64(oldValueCost + len(key) + len(value)))
}

// take charges bytes to the cuts' memory.
func (c *Cut) take(bytes int64) {
	c.taken += bytes
	c.room.Add(-bytes)
}

// Next returns the next piece, whose image it appends to dst. It locks the namespace for one segment. The cut ends with the last piece.
func (c *Cut) Next(ctx context.Context, dst []byte) (Piece, error) {
	n := c.n
	if err := c.lock(ctx); err != nil {
		return Piece{}, err
	}
	defer n.mu.Unlock()
	if c.err == nil && n.table != c.table {
		c.end(errors.New("it was rebuilt from disk meanwhile"))
	}
	if c.err != nil {
		return Piece{}, fmt.Errorf("%s: %w", describe(c.Info.Name), c.err)
	}
	image, ok, err := c.store.image(n, dst, c.next, c.Info.Commit)
	if err != nil {
		return Piece{}, n.repairIfDamaged(c.store, err)
	}
	p := Piece{Prefix: c.next, Depth: image.Depth}
	if ok {
		p.Image = image.Bytes
	}
	if image.Prefix != c.next { // The segment was merged with one that has been read, so only a part of it counts.
		p.Depth = uint8(64 - bits.TrailingZeros64(c.next))
	}
	last := p.Prefix | ^uint64(0)>>p.Depth
	if err := c.loadOld(last); err != nil {
		c.end(err)
		return Piece{}, fmt.Errorf("%s: %w", describe(c.Info.Name), err)
	}
	p.Patch, p.Last, c.next = c.patch(p.Prefix, last), last == ^uint64(0), last+1
	if p.Last {
		c.end(errCutClosed)
	}
	return p, nil
}

// lock waits until the cut's commit can be read. It returns with the namespace's mu held, unless it returns an error.
func (c *Cut) lock(ctx context.Context) error {
	n := c.n
	n.mu.Lock()
	if !n.gone && n.fault == nil && (len(n.queue) == 0 || n.queue[0].commit > c.Info.Commit) {
		return nil
	}
	n.mu.Unlock()
	return n.lockReadable(ctx)
}

// patch removes the saved values of a hash range, and returns the batch that restores them, or nil if there are none.
func (c *Cut) patch(first, last uint64) []byte {
	if c.old == nil {
		return nil
	}
	type entry struct {
		key string
		oldValue
	}
	var entries []entry
	for _, bucket := range c.old[first>>(64-bucketBits) : last>>(64-bucketBits)+1] {
		for key, old := range bucket {
			if old.hash <= last {
				entries = append(entries, entry{key, old})
				delete(bucket, key)
				c.take(-int64(oldValueCost + len(key) + len(old.value)))
			}
		}
	}
	clear(c.old[:first>>(64-bucketBits)]) // a map does not shrink
	if len(entries) == 0 {
		return nil
	}
	// A table is very slow to apply changes in hash order, because they crowd one end of a segment.
	rand.Shuffle(len(entries), func(i, j int) { entries[i], entries[j] = entries[j], entries[i] })
	var batch stateapi.Batch
	for _, e := range entries {
		if e.found {
			batch.Put([]byte(e.key), []byte(e.value))
		} else {
			batch.Delete([]byte(e.key))
		}
	}
	return batch.Bytes()
}

// Close ends the cut and frees its memory.
func (c *Cut) Close() {
	c.n.mu.Lock()
	defer c.n.mu.Unlock()
	c.end(errCutClosed)
}

// end stops maintaining the cut. The caller holds the namespace's mu.
func (c *Cut) end(why error) {
	if c.err == nil {
		c.take(-c.taken)
		if c.file != nil {
			_ = c.file.file.Close() // its content is no longer needed
			c.file = nil
		}
		c.err, c.old = why, nil
		c.n.cuts = slices.DeleteFunc(c.n.cuts, func(other *Cut) bool { return other == c })
	}
}
