// SPDX-License-Identifier: Apache-2.0

// This file implements the store's part of a migration. A Feed on the primary collects a namespace's changes,
// and a Mirror on the migration target applies them.

package shard

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// MaxFeedBytes is the maximum size of the changes queued in a Feed, as measured by Change.Cost.
const MaxFeedBytes = 256 << 20

// Cost estimates the memory, in bytes, that a queued change uses.
func (c Change) Cost() int { return 128 + len(c.Note) + len(c.Batch) }

// Feed collects the changes of a namespace as they become durable. Unless Pace is called it never delays
// a change. If its reader falls more than MaxFeedBytes behind, the Feed is dropped and Take fails.
type Feed struct {
	n    *namespace
	who  string
	more chan struct{}

	// Guarded by the namespace's mu.
	queue  []Change
	bytes  int
	pacing *pacing // nil unless changes wait for the reader
}

// Tail holds the changes to a namespace since the previous Tail.
type Tail struct {
	Changes  []Change
	Mark     []byte // the replication mark
	Unmarked int    // how many of the namespace's newest changes Mark does not account for
}

// Feed starts collecting a namespace's changes for the reader who, replacing that reader's previous Feed. It
// also returns the namespace's metadata and the changes since its replication mark. Images exported after this
// call, followed by all Tails, reproduce the keys and values.
func (s *Store) Feed(name stateapi.Name, who string) (*Feed, Finish, []Change, error) {
	n := s.find(name)
	if n == nil {
		return nil, Finish{}, nil, fmt.Errorf("%s is not on this machine", describe(name))
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	feed := &Feed{n: n, who: who, more: make(chan struct{}, 1)}
	if n.feeds == nil {
		n.feeds = map[string]*Feed{}
	}
	n.feeds[who] = feed
	base, unmarked := n.metadata()
	return feed, base, unmarked, nil
}

// metadata returns what a Mirror needs besides the keys and values. The caller holds mu.
func (n *namespace) metadata() (_ Finish, unmarked []Change) {
	v := &n.saved
	return Finish{
		Commit: v.Commit, Prepared: v.Prepared, TxID: v.TxID, Pending: v.Batch,
		CommittedTx: v.LastTx, HasCommitted: v.HasLast, Mark: v.Mark,
	}, slices.Clone(v.Changes)
}

// add queues a record if it is a client's change. The caller holds the namespace's mu.
func (f *Feed) add(r record, batch []byte) {
	if r.Kind > KindDrop {
		return
	}
	c := Change{Kind: r.Kind, TxID: r.TxID, Note: r.Note, Batch: batch}
	f.queue = append(f.queue, c)
	f.bytes += c.Cost()
	if f.bytes > MaxFeedBytes {
		f.queue = nil
		delete(f.n.feeds, f.who)
	}
	select {
	case f.more <- struct{}{}:
	default:
	}
}

// More signals that Take may have changes to return.
func (f *Feed) More() <-chan struct{} { return f.more }

// Take returns the changes collected since the previous call. If last is set, it first waits for the change in
// progress; Replicator must not let another one begin.
func (f *Feed) Take(ctx context.Context, last bool) (Tail, error) {
	n := f.n
	if last {
		n.mu.Lock()
		f.stopPacing()
		n.mu.Unlock()
		if err := n.lockChanges(ctx); err != nil {
			return Tail{}, err
		}
		defer n.unlockChanges()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	changes, err := f.empty()
	if err != nil {
		return Tail{}, err
	}
	return Tail{Changes: changes, Mark: n.saved.Mark, Unmarked: len(n.saved.Changes)}, nil
}

// empty removes the queued changes and returns them. The caller holds the namespace's mu.
func (f *Feed) empty() ([]Change, error) {
	switch {
	case f.bytes > MaxFeedBytes:
		return nil, fmt.Errorf("the state changes faster than it is copied: more than %d MB of changes are queued", MaxFeedBytes>>20)
	case f.n.gone || f.n.feeds[f.who] != f:
		return nil, errors.New("the state was removed, or this transfer was cancelled or replaced")
	}
	f.notePace()
	changes := f.queue
	f.queue, f.bytes = nil, 0
	return changes, nil
}

// Queued returns the size of the queued changes, as measured by Change.Cost.
func (f *Feed) Queued() int {
	f.n.mu.Lock()
	defer f.n.mu.Unlock()
	return f.bytes
}

// Close stops collecting changes.
func (f *Feed) Close() {
	f.n.mu.Lock()
	defer f.n.mu.Unlock()
	f.stopPacing()
	if f.n.feeds[f.who] == f {
		delete(f.n.feeds, f.who)
	}
}

// Mirror is the migration target's copy of a namespace, which follows a Feed on the primary. The Replicator must not
// let a session begin while it does.
//
// The order is: the primary starts the Feed, the target installs the images that are exported after that, and
// then applies each Tail. The Feed starts first so that no change falls between the images and the first Tail.
// An image may already contain some of those changes, which is harmless because replaying puts and deletes in
// order gives the same result. The images are not journaled, so the mirror is durable only after a snapshot,
// during which Tails may be applied.
//
// A crash of the target before the snapshot leaves no mirror on disk, since a restart ignores the journaled
// changes of an unknown namespace. After it, a restart finds an ordinary namespace with a prefix of the changes.
// The primary's data is unaffected in both cases.
type Mirror struct {
	store    *Store
	n        *namespace
	adoption *Adopting
}

// Mirror is Follow, but also blocks until the namespace is on disk.
func (a *Adopting) Mirror(ctx context.Context, f Finish, unmarked []Change) (*Mirror, error) {
	m, err := a.Follow(ctx, f, unmarked)
	if err != nil {
		return nil, err
	}
	if err := m.Save(ctx); err != nil {
		return nil, err
	}
	return m, nil
}

// Follow finishes an adoption with the values that Store.Feed or Store.Transfer returned. The namespace is not
// durable until Mirror.Save has succeeded.
func (a *Adopting) Follow(ctx context.Context, f Finish, unmarked []Change) (*Mirror, error) {
	if f.Prepared {
		if err := table.Check(f.Pending); err != nil {
			return nil, err
		}
	}
	m := &Mirror{store: a.store, n: a.n, adoption: a}
	a.n.saved.Changes = unmarked
	a.n.saved.Session = newID() // no client has it, but snapshots skip a namespace without session or mark
	if err := a.Finish(ctx, f); err != nil {
		return nil, err
	}
	return m, nil
}

// Save blocks until the installed images are on disk. It may run concurrently with Apply.
func (m *Mirror) Save(ctx context.Context) error { return m.adoption.Save(ctx) }

// Apply blocks until a Tail is journaled and in the table. After an error the namespace must be evicted.
func (m *Mirror) Apply(ctx context.Context, t Tail) error {
	n := m.n
	if err := n.lockChanges(ctx); err != nil {
		return err
	}
	defer n.unlockChanges()
	if err := checkChanges(t.Changes, n.info().Prepared); err != nil {
		return err
	}
	if err := m.write(ctx, t.Changes); err != nil {
		return err
	}
	if err := n.lockCurrent(ctx); err != nil {
		return err
	}
	defer n.mu.Unlock()
	have := n.saved.Changes
	if t.Unmarked < 0 || t.Unmarked > len(have) {
		return fmt.Errorf("%d changes behind the mark, of %d: %w", t.Unmarked, len(have), stateapi.ErrCorrupt)
	}
	n.saved.Mark, n.saved.Changes = t.Mark, slices.Clone(have[len(have)-t.Unmarked:])
	return nil
}

// checkChanges rejects a sequence of changes that no session could have made, before it reaches the journal.
func checkChanges(changes []Change, prepared bool) error {
	for _, c := range changes {
		switch {
		case c.Kind == KindPrepare || c.Kind == KindWrite:
			if err := table.Check(c.Batch); err != nil {
				return err
			}
			prepared = prepared || c.Kind == KindPrepare
		case c.Kind == KindCommit && prepared, c.Kind == KindRollback, c.Kind == KindDrop:
			prepared = false
		default:
			return fmt.Errorf("a change of kind %d is out of place: %w", c.Kind, stateapi.ErrCorrupt)
		}
	}
	return nil
}

// write is Store.write for many changes with a single sync. With one sync for each change, a mirror would never
// catch up with its primary.
func (m *Mirror) write(ctx context.Context, changes []Change) error {
	if len(changes) == 0 {
		return nil
	}
	s, n := m.store, m.n
	n.mu.Lock()
	n.writing++
	n.mu.Unlock()
	ends, err := m.journal(ctx, changes)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.writing--
	if err != nil {
		return err
	}
	for i, change := range changes {
		for _, f := range n.feeds {
			f.add(m.record(change), change.Batch)
		}
		if c, ok := n.saved.applyRecord(m.record(change), change.Batch); ok {
			c.position = ends[i]
			n.push(c, s)
		}
	}
	s.requestSnapshotIfDue(ends[len(ends)-1])
	return nil
}

func (m *Mirror) record(c Change) record {
	return record{Kind: c.Kind, ID: m.n.id, TxID: c.TxID, Note: c.Note}
}

// journal makes changes durable and returns the journal position after each.
func (m *Mirror) journal(ctx context.Context, changes []Change) ([]uint64, error) {
	ends := make([]uint64, len(changes))
	for i, c := range changes {
		parts, err := m.record(c).encode(c.Batch)
		if err != nil {
			return nil, err
		}
		if _, ends[i], err = m.store.journal.Append(m.n.id, parts...); err != nil {
			return nil, err
		}
	}
	return ends, m.store.journal.Sync(ctx, ends[len(ends)-1])
}
