// SPDX-License-Identifier: Apache-2.0

// This file keeps a namespace of one store the same as that of another while it changes: a Feed there, a Mirror here.

package shard

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// MostFed bounds the bytes of changes that wait in a Feed, as Change.Cost counts them.
const MostFed = 256 << 20

// Cost is about the bytes that it takes to keep a change.
func (c Change) Cost() int { return 128 + len(c.Note) + len(c.Batch) }

// Feed collects the changes of a namespace as they become durable. It never holds one up.
type Feed struct {
	n    *namespace
	who  string
	more chan struct{}

	// Guarded by the namespace's mu.
	queue []Change
	bytes int
}

// Tail is what has happened to a namespace since the Tail before.
type Tail struct {
	Changes  []Change
	Mark     []byte // of Copies
	Unmarked int    // how many of the namespace's newest changes Mark does not stand for
}

// Feed begins to collect a namespace's changes, in place of an older Feed for the same who. It returns what the namespace is beside its keys, and the changes
// since that Mark. Images that are exported from now on, and then all Tails, give the keys.
func (s *Store) Feed(name stateapi.Name, who string) (*Feed, Finish, []Change, error) {
	n := s.find(name)
	if n == nil {
		return nil, Finish{}, nil, fmt.Errorf("%s is not here", called(name))
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	feed := &Feed{n: n, who: who, more: make(chan struct{}, 1)}
	if n.feeds == nil {
		n.feeds = map[string]*Feed{}
	}
	n.feeds[who] = feed
	v := &n.saved
	f := Finish{Commit: v.Commit, Prepared: v.Prepared, TxID: v.TxID, Pending: v.Batch, CommittedTx: v.LastTx, HasCommitted: v.HasLast, Mark: v.Mark}
	return feed, f, slices.Clone(v.Changes), nil
}

// add collects a record if it is a client's change. The caller holds the namespace's mu.
func (f *Feed) add(r record, batch []byte) {
	if r.Kind > KindDrop {
		return
	}
	c := Change{Kind: r.Kind, TxID: r.TxID, Note: r.Note, Batch: batch}
	f.queue = append(f.queue, c)
	if f.bytes += c.Cost(); f.bytes > MostFed {
		f.queue = nil
		delete(f.n.feeds, f.who)
	}
	select {
	case f.more <- struct{}{}:
	default:
	}
}

// More holds a mark when there may be something to take.
func (f *Feed) More() <-chan struct{} { return f.more }

// Take gives what was collected. With last it first waits for a change that is under way: Copies must let no other begin.
func (f *Feed) Take(ctx context.Context, last bool) (Tail, error) {
	n := f.n
	if last {
		if err := n.begin(ctx); err != nil {
			return Tail{}, err
		}
		defer n.end()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case f.bytes > MostFed:
		return Tail{}, fmt.Errorf("the state changes faster than it is copied: more than %d MB wait", MostFed>>20)
	case n.gone || n.feeds[f.who] != f:
		return Tail{}, errors.New("the state was removed, or goes elsewhere")
	}
	t := Tail{Changes: f.queue, Mark: n.saved.Mark, Unmarked: len(n.saved.Changes)}
	f.queue, f.bytes = nil, 0
	return t, nil
}

// Close ends the collecting.
func (f *Feed) Close() {
	f.n.mu.Lock()
	defer f.n.mu.Unlock()
	if f.n.feeds[f.who] == f {
		delete(f.n.feeds, f.who)
	}
}

// Mirror is a namespace that follows a Feed. To a start it is one like any other; Copies must let no session begin while it follows.
type Mirror struct {
	store *Store
	n     *namespace
}

// Mirror ends an adoption with what Feed returned, and returns when the namespace is on the disk.
func (a *Adopting) Mirror(ctx context.Context, f Finish, unmarked []Change) (*Mirror, error) {
	if f.Prepared {
		if err := table.Check(f.Pending); err != nil {
			return nil, err
		}
	}
	a.n.saved.Changes = unmarked
	a.n.saved.Session = newID() // nobody's: snapshots leave out what never had one
	if err := a.Finish(ctx, f); err != nil {
		return nil, err
	}
	if err := a.store.Snapshot(ctx); err != nil {
		return nil, err
	}
	return &Mirror{store: a.store, n: a.n}, nil
}

// Apply returns when a Tail is durable and in the table. After an error the namespace is only good to be evicted.
func (m *Mirror) Apply(ctx context.Context, t Tail) error {
	n := m.n
	if err := n.begin(ctx); err != nil {
		return err
	}
	defer n.end()
	if err := checkChanges(t.Changes, n.info().Prepared); err != nil {
		return err
	}
	if err := m.write(ctx, t.Changes); err != nil {
		return err
	}
	if err := n.current(ctx); err != nil {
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

// checkChanges keeps out of the journal what no session could have done.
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

// write is Store.write for many changes with one wait for the disk: with one each, a mirror would never catch up.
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
		if c, ok := n.saved.note(m.record(change), change.Batch); ok {
			c.position = ends[i]
			n.push(c, s)
		}
	}
	s.due(ends[len(ends)-1])
	return nil
}

func (m *Mirror) record(c Change) record {
	return record{Kind: c.Kind, ID: m.n.id, TxID: c.TxID, Note: c.Note}
}

// journal makes changes durable and returns the position behind each.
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
