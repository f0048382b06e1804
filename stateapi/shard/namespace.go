// SPDX-License-Identifier: Apache-2.0

// This file has one namespace in memory: what is prepared, what is committed and not yet in the table, and who may change it.

package shard

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// applyPause is the wait before a batch that found no room is tried again.
const applyPause = time.Second

// mostBehind is how many bytes of commits may wait for the table until further changes wait too. Store and client keep them so long.
const mostBehind = 16 << 20

// headStart is how long the table waits at most for a commit to be answered: a copy may be slow.
const headStart = 5 * time.Millisecond

// settlePause is how often settle looks.
const settlePause = 2 * time.Millisecond

// namespace is the state of one task.
type namespace struct {
	id     uint64
	turn   turn   // had by who changes the namespace
	opener uint64 // the number of the call of Open that began the session; guarded by turn

	mu      sync.Mutex // guards all below, and the table's content
	saved   saved
	table   *table.Table  // nil: it is still to be built, or cannot be
	queue   []committed   // not yet in the table
	pushed  uint64        // bytes of all batches that ever were in queue
	working bool          // somebody brings the queue into the table
	drained chan struct{} // closed when nobody works any more
	answer  chan struct{} // closed when the change under way needs mu no more; nil: there is none
	fault   error         // why the table is not up to date
	gone    bool
	unbuilt bool             // the table is to be built from the disk
	writing int              // records that are in the journal, or about to be, and not yet noted
	feeds   map[string]*Feed // by who mirrors the namespace
}

// saved is what is known of a namespace, and what a snapshot's manifest has of it.
type saved struct {
	ID       uint64
	Position uint64 // of the newest snapshot that has it, or of its first record; in a manifest all records before count, and none behind
	Def      stateapi.Definition
	Session  uint64
	Used     time.Time
	Commit   uint64
	LastTx   int64
	HasLast  bool
	Prepared bool
	TxID     int64
	Batch    []byte `json:",omitempty"`

	Mark    []byte   `json:",omitempty"` // of Copies
	Changes []Change `json:",omitempty"` // since Mark
	Images  []image  `json:",omitempty"` // in the newest snapshot
	Damaged string   `json:",omitempty"` // what was lost
}

// committed is a batch on its way into the table.
type committed struct {
	batch    []byte
	clear    bool
	commit   uint64
	position uint64 // of the journal, behind the record
	before   uint64 // namespace.pushed without this one
}

func newNamespace(s saved) *namespace {
	n := &namespace{id: s.ID, saved: s}
	n.saved.Def = shared(s.Def)
	if s.Damaged != "" {
		n.fault = fmt.Errorf("%s: %w", s.Damaged, stateapi.ErrCorrupt)
	}
	return n
}

// note does to what is known of a namespace what a record says, at a change and at a start alike, and returns what the table is to get.
func (s *saved) note(r record, batch []byte) (c committed, ok bool) {
	switch r.Kind {
	case kindOpen:
		s.Session, s.Used = r.Session, r.Time
		if r.Def != nil {
			s.Def = shared(*r.Def)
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
	case kindRemove: // nobody asks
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

// bring brings the queue into the table, and notes what is wrong if it cannot. The caller holds mu.
func (n *namespace) bring(s *Store) error {
	for len(n.queue) > 0 {
		c := n.queue[0]
		if c.position > n.table.Position() { // else it came with the images
			if err := c.into(n.table); err != nil {
				n.fail(s, err)
				return err
			}
			n.table.SetApplied(c.commit)
		}
		n.queue = n.queue[1:]
	}
	n.queue, n.fault = nil, nil
	return nil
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

// fail notes why the table is not up to date. The caller holds mu.
func (n *namespace) fail(s *Store, err error) {
	switch {
	case errors.Is(err, stateapi.ErrCorrupt):
		n.spoil(s, err)
	case n.fault == nil:
		n.fault = err
		s.log.Error("a commit is durable but not yet in memory, tried again", zap.Any("state", n.saved.Def.Name), zap.Error(err))
	}
}

// push has a batch brought into the table. The caller holds mu.
func (n *namespace) push(c committed, s *Store) {
	c.before = n.pushed
	n.pushed += uint64(len(c.batch))
	n.queue = append(n.queue, c)
	n.work(s)
}

// work has the queue brought into the table. The caller holds mu.
func (n *namespace) work(s *Store) {
	if n.working {
		return
	}
	n.working, n.drained = true, make(chan struct{})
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

// answerFirst lets the table wait until done is called. It holds mu for a whole batch, and the answer, which needs mu too, would wait so long. The
// caller has the turn.
func (n *namespace) answerFirst() (done func()) {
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

// drain brings the table up to date. While there is no room it tries again: what is in the queue is in the journal too.
func (n *namespace) drain(ctx context.Context, s *Store) {
	for {
		n.mu.Lock()
		unbuilt, name := n.unbuilt, n.saved.Def.Name
		if len(n.queue) == 0 && !unbuilt || n.gone || ctx.Err() != nil {
			n.working = false
			close(n.drained)
			n.drained = nil
			n.mu.Unlock()
			return
		}
		var err error
		if !unbuilt {
			err = n.bring(s)
		}
		n.mu.Unlock()
		if unbuilt {
			err = s.rebuild(ctx, n)
			if errors.Is(err, stateapi.ErrCorrupt) && s.copies != nil {
				s.copies.Damaged(name) // with mu free: Copies call the store with locks of theirs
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

// keepUp waits while much that is committed is not in the table yet. What speaks against a change is for allows to say.
func (n *namespace) keepUp(ctx context.Context) error {
	n.mu.Lock()
	behind := len(n.queue) > 0 && n.pushed-n.queue[0].before > mostBehind
	n.mu.Unlock()
	if behind && n.current(ctx) == nil {
		n.mu.Unlock()
	}
	return ctx.Err()
}

// current waits until everything committed is in the table, and returns with mu held.
func (n *namespace) current(ctx context.Context) error {
	for {
		n.mu.Lock()
		if n.gone {
			n.mu.Unlock()
			return fmt.Errorf("the state was removed: %w", stateapi.ErrFenced)
		}
		if n.fault != nil && !errors.Is(n.fault, stateapi.ErrNotReady) {
			err := n.refusal()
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
		case <-time.After(applyPause / 10): // to see a fault
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// refusal is the fault with the namespace's name. The caller holds mu.
func (n *namespace) refusal() error { return fmt.Errorf("%s: %w", called(n.saved.Def.Name), n.fault) }

// String names the namespace to people. The caller does not hold mu.
func (n *namespace) String() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return called(n.saved.Def.Name)
}

func called(n stateapi.Name) string {
	return fmt.Sprintf("state of task %d of %s of topology %s", n.Task, n.Component, n.Topology)
}

func (n *namespace) begin(ctx context.Context) error { return n.turn.take(ctx) }

func (n *namespace) end() { n.turn.give() }

// info describes the namespace.
func (n *namespace) info() Info {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.saved
	i := Info{
		Definition: s.Def, NamespaceID: s.ID, Session: s.Session, Commit: s.Commit, Prepared: s.Prepared, TxID: s.TxID,
		Opened: s.Used, Damage: n.fault,
	}
	if n.table != nil {
		i.Applied = n.table.Applied()
		stats := n.table.Stats()
		i.Entries, i.Bytes = stats.Entries, stats.Bytes
	}
	return i
}

// settle waits until what the journal has of the namespace by now is noted, brings it into the table, and returns with mu held.
func (n *namespace) settle(ctx context.Context, s *Store) error {
	for {
		n.mu.Lock()
		if n.gone || n.fault != nil {
			return nil //nolint:nilerr // the caller looks at it
		}
		if n.writing == 0 {
			_ = n.bring(s) // n.fault says it, and drain tries again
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
