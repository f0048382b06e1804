// SPDX-License-Identifier: Apache-2.0

// This file holds a namespace's in-memory state, and the applier, which is the goroutine that applies committed
// batches to its table.

package shard

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// applyPause is the delay before the applier retries a batch for which there was no memory.
const applyPause = time.Second

// maxUnapplied is how many bytes of commits may be queued for the table before new changes wait. Both the store
// and the client keep those batches in memory.
const maxUnapplied = 16 << 20

// headStart is the longest that the applier waits for a commit to be answered, since a replica may be slow.
const headStart = 5 * time.Millisecond

// settlePause is the polling interval of lockSettled.
const settlePause = 2 * time.Millisecond

// namespace is the state of one task.
type namespace struct {
	started atomic.Bool // a client has committed, or cannot go on without all keys; see Load.taskStarts

	id         uint64
	changeLock ctxMutex // held for the whole of a change, including its replication; taken before mu
	opener     uint64   // sequence number of the Open call that began the session; guarded by changeLock

	expired atomic.Uint64 // entries that this process has deleted because they expired

	mu           sync.Mutex // guards the fields below and the table's content
	saved        saved
	table        *table.Table  // nil while the table is not built, or if it cannot be
	load         *Load         // nil unless the table is still being filled; see load.go
	queue        []committed   // durable commits that are not in the table yet
	index        *queueIndex   // of queue, while the namespace is starved; see window.go
	pushed       uint64        // total bytes of all batches that were ever queued
	applying     bool          // the applier is running
	drained      chan struct{} // closed when the applier exits
	answer       chan struct{} // closed when the change in progress no longer needs mu; nil if there is none
	fault        error         // why the table is not up to date; it refuses requests, but see window.go
	gone         bool
	needsRebuild bool             // the applier must rebuild the table from disk
	adopted      *saved           // the metadata at the end of its adoption; nil once it is in a snapshot
	writing      int              // records being journaled that saved does not reflect yet; a snapshot waits for 0
	stopSweeping func()           // ends the deletion of expired entries; nil if it has never begun
	feeds        map[string]*Feed // running migrations, by the name of their reader
	cuts         []*Cut           // the cuts that are being read
}

// saved is a namespace's metadata. It is stored as the namespace's line in the manifest, so its field names are
// part of the disk format.
type saved struct {
	ID uint64
	// Position is the journal position at which the newest snapshot captured the namespace, or that of its
	// first record. A manifest's line reflects all records before it and none after it.
	Position uint64
	Def      stateapi.Definition
	Session  uint64
	Used     time.Time
	Commit   uint64
	LastTx   int64
	HasLast  bool
	Prepared bool
	TxID     int64
	Batch    []byte `json:",omitempty"`

	Mark    []byte   `json:",omitempty"` // the replication mark; see Store.SetMark
	Changes []Change `json:",omitempty"` // the changes since Mark
	Images  []image  `json:",omitempty"` // the images in the newest snapshot
	Aside   *aside   `json:",omitempty"` // the records that were taken out of the journal while it was damaged; a pointer, as few have any
	Damaged string   `json:",omitempty"` // describes the data that was lost, if any
}

// committed is a durable commit that waits to be applied to the table.
type committed struct {
	batch    []byte
	clear    bool
	commit   uint64
	position uint64 // journal position after the commit's record
	before   uint64 // value of namespace.pushed before this batch was queued
}

func newNamespace(s saved) *namespace {
	n := &namespace{id: s.ID, saved: s}
	n.saved.Def = intern(s.Def)
	if s.Damaged != "" {
		n.fault = fmt.Errorf("%s: %w", s.Damaged, stateapi.ErrCorrupt)
	}
	return n
}

// unsaved reports whether the namespace was adopted and is in no snapshot yet, so that the disk cannot rebuild it. The caller holds mu.
func (n *namespace) unsaved() bool { return n.adopted != nil }

// applyRecord updates the metadata for one journal record, and returns the commit, if any, to apply to the
// table. Live changes and journal replay both use it, so a restart arrives at the same metadata.
func (s *saved) applyRecord(r record, batch []byte) (c committed, ok bool) {
	switch r.Kind {
	case kindOpen:
		s.Session, s.Used = r.Session, r.Time
		if r.Def != nil {
			s.Def = intern(*r.Def)
		}
		if r.Mark != nil {
			s.Mark = r.Mark
		}
		return c, false
	case KindPrepare:
		s.Prepared, s.TxID, s.Batch = true, r.TxID, batch
	case KindRollback:
		s.Prepared, s.Batch = false, nil
	case KindCommit:
		c, ok = committed{batch: s.Batch}, true
		s.LastTx, s.HasLast, s.Prepared, s.Batch = r.TxID, true, false, nil
	case KindWrite:
		c, ok = committed{batch: batch}, true
	case KindDrop:
		c, ok = committed{clear: true}, true
		s.Prepared, s.Batch = false, nil
	case kindRemove: // the callers discard the namespace
	}
	if ok {
		s.Commit++
		c.commit = s.Commit
	}
	if r.Note != nil {
		s.Changes = append(s.Changes, Change{Kind: r.Kind, TxID: r.TxID, Note: r.Note, Batch: batch})
	}
	return c, ok
}

// applyQueue applies the queued commits to the table, and records a fault if it cannot. The caller holds mu.
func (n *namespace) applyQueue(s *Store) error {
	n.skipToLastClear()
	for len(n.queue) > 0 {
		c := n.queue[0]
		if c.position > n.table.Position() { // otherwise the table already has it
			if err := n.applyCommit(s, c); err != nil {
				return err
			}
			n.table.SetApplied(c.commit)
		}
		n.queue = n.queue[1:]
	}
	n.queue = nil
	n.index = nil
	n.fault = nil
	return nil
}

// applyCommit applies one commit, and records a fault if it cannot. The caller holds mu.
func (n *namespace) applyCommit(s *Store, c committed) error {
	if n.load != nil {
		err := n.load.commit(c)
		if err != nil {
			n.failLoad(s, err)
		}
		return err
	}
	n.preserve(c)
	err := c.into(n.table)
	if err != nil {
		n.fail(s, err)
		n.deleteEarly(s)
	}
	return err
}

// skipToLastClear drops the queued commits that a later one undoes by removing all keys, since there may be no memory for them. A cut may
// still need them. The caller holds mu.
func (n *namespace) skipToLastClear() {
	if len(n.cuts) == 0 {
		n.queue = n.queue[max(lastClear(n.queue), 0):]
	}
}

// lastClear returns the index of the last commit that removes all keys, or -1.
func lastClear(commits []committed) int {
	for i, c := range slices.Backward(commits) {
		if c.clear {
			return i
		}
	}
	return -1
}

// deleteEarly applies the queued deletes of a starved namespace ahead of their turn, because they may free the memory that the puts before
// them need. They stay in the queue, so the table ends up the same. The caller holds mu.
func (n *namespace) deleteEarly(s *Store) {
	if !n.starved() || len(n.cuts) > 0 {
		return
	}
	for _, c := range n.queue {
		if c.clear {
			continue
		}
		err := stateapi.Operations(c.batch, func(kind byte, key, _ []byte) error {
			if kind != stateapi.OpDelete {
				return nil
			}
			return n.table.Delete(key)
		})
		if err != nil {
			n.fail(s, err)
			return
		}
	}
}

func (c committed) into(t *table.Table) error {
	if !c.clear {
		return t.Apply(c.batch, c.position)
	}
	if err := t.Clear(0, 0); err != nil {
		return err
	}
	t.SetPosition(c.position)
	return nil
}

// fail records why the table is not up to date. The caller holds mu.
func (n *namespace) fail(s *Store, err error) {
	switch {
	case errors.Is(err, stateapi.ErrCorrupt):
		n.markDamaged(s, err)
	case n.fault == nil:
		n.fault = err
		s.log.Error("a commit is durable but could not be applied to the table in memory; retrying",
			zap.Any("state", n.saved.Def.Name), zap.Error(err))
	}
}

// push queues a commit for the table. The caller holds mu.
func (n *namespace) push(c committed, s *Store) {
	if errors.Is(n.fault, stateapi.ErrCorrupt) { // The table was given up while the commit was being journaled.
		return
	}
	c.before = n.pushed
	n.pushed += uint64(len(c.batch))
	n.queue = append(n.queue, c)
	n.startApplier(s)
}

// startApplier starts the applier unless it is running. The caller holds mu.
func (n *namespace) startApplier(s *Store) {
	if n.applying {
		return
	}
	n.applying, n.drained = true, make(chan struct{})
	answer := n.answer
	s.spawn(func(ctx context.Context) {
		if answer != nil {
			select {
			case <-answer:
			case <-time.After(headStart):
			}
		}
		n.drain(ctx, s)
	})
}

// delayApplier makes a newly started applier wait until done is called, or for headStart at most. The applier
// holds mu for a whole batch, which would delay the answer to the client, because that needs mu too. The caller
// holds changeLock.
func (n *namespace) delayApplier() (done func()) {
	answer := make(chan struct{})
	n.mu.Lock()
	n.answer = answer
	n.mu.Unlock()
	return func() {
		n.mu.Lock()
		n.answer = nil
		n.mu.Unlock()
		close(answer)
	}
}

// drain is the applier's loop. It rebuilds the table if necessary and applies the queue. While memory is short
// it keeps retrying; nothing is lost meanwhile, because the queued commits are in the journal.
func (n *namespace) drain(ctx context.Context, s *Store) {
	for {
		n.mu.Lock()
		needsRebuild, name := n.needsRebuild, n.saved.Def.Name
		if len(n.queue) == 0 && !needsRebuild || n.gone || ctx.Err() != nil {
			n.applying = false
			close(n.drained)
			n.drained = nil
			n.mu.Unlock()
			return
		}
		var err error
		if !needsRebuild {
			err = n.applyQueue(s)
		}
		n.mu.Unlock()
		if needsRebuild {
			err = s.rebuild(ctx, n)
			if errors.Is(err, stateapi.ErrCorrupt) && s.replicator != nil {
				s.replicator.Damaged(name) // without mu, because Replicator calls the store while holding its own locks
			}
		}
		if errors.Is(err, stateapi.ErrNoRoom) {
			select {
			case <-ctx.Done():
			case <-time.After(applyPause):
			}
		}
	}
}

// throttle waits for the applier if more than maxUnapplied bytes are queued. It ignores faults, which
// checkSession reports.
func (n *namespace) throttle(ctx context.Context) error {
	n.mu.Lock()
	behind := len(n.queue) > 0 && n.pushed-n.queue[0].before > maxUnapplied
	n.mu.Unlock()
	if behind && n.lockApplied(ctx) == nil {
		n.mu.Unlock()
	}
	n.awaitOverlays(ctx)
	return ctx.Err()
}

// lockCurrent waits until all keys and all commits are in the table. It returns with mu held, unless it returns an error.
func (n *namespace) lockCurrent(ctx context.Context) error {
	if err := n.awaitLoad(ctx); err != nil { // A namespace has only one load, which begins before it can be found.
		return err
	}
	return n.lockApplied(ctx)
}

// lockApplied is lockCurrent for a caller that can deal with a load in progress.
func (n *namespace) lockApplied(ctx context.Context) error {
	for {
		n.mu.Lock()
		if n.gone {
			n.mu.Unlock()
			return fmt.Errorf("the state was removed: %w", stateapi.ErrFenced)
		}
		if n.fault != nil && !errors.Is(n.fault, stateapi.ErrNotReady) {
			err := n.faultError()
			n.mu.Unlock()
			return err
		}
		if n.fault == nil && len(n.queue) == 0 {
			return nil
		}
		drained := n.drained
		n.mu.Unlock()
		select {
		case <-drained:
		case <-time.After(applyPause / 10): // a fault does not close drained, so poll for it
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// faultError returns the fault, prefixed with the namespace's name. The caller holds mu.
func (n *namespace) faultError() error {
	return fmt.Errorf("%s: %w", describe(n.saved.Def.Name), n.fault)
}

// hasLastingDamage reports whether only an operator or a replica can make the namespace usable again. The caller holds mu.
func (n *namespace) hasLastingDamage() bool {
	return errors.Is(n.fault, stateapi.ErrCorrupt) && !n.needsRebuild
}

// String returns the namespace's name for messages. The caller must not hold mu.
func (n *namespace) String() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return describe(n.saved.Def.Name)
}

// describe names a state in messages. The Java client recognizes the prefix "state of ".
func describe(n stateapi.Name) string {
	return fmt.Sprintf("state of task %d of %s of topology %s", n.Task, n.Component, n.Topology)
}

func (n *namespace) lockChanges(ctx context.Context) error { return n.changeLock.lock(ctx) }

func (n *namespace) unlockChanges() { n.changeLock.unlock() }

// info describes the namespace.
func (n *namespace) info() Info {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.saved
	i := Info{
		Definition: s.Def, NamespaceID: s.ID, Session: s.Session, Commit: s.Commit, Prepared: s.Prepared, TxID: s.TxID,
		Opened: s.Used, Damage: n.fault, Expired: n.expired.Load(), Loading: n.load != nil,
	}
	if n.table != nil {
		i.Applied = n.table.Applied()
		stats := n.table.Stats()
		i.Entries, i.Bytes = stats.Entries, stats.Bytes
	}
	return i
}

// lockSettled waits until saved reflects every record of the namespace that is in the journal, and applies the
// queue to the table. It returns with mu held, unless ctx has ended. It does not wait for a namespace that is
// removed or has a fault.
func (n *namespace) lockSettled(ctx context.Context, s *Store) error {
	for {
		n.mu.Lock()
		if n.gone || n.fault != nil {
			return nil //nolint:nilerr // the caller checks n.fault
		}
		if n.writing == 0 {
			_ = n.applyQueue(s) // a failure is recorded in n.fault, and the applier retries
			return nil
		}
		n.mu.Unlock()
		select {
		case <-time.After(settlePause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
