// SPDX-License-Identifier: Apache-2.0

// This file has the store's methods for sessions.

package shard

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/journal"
	"github.com/gust-stream/gust/stateapi/table"
)

// Store keeps the namespaces of one machine.
type Store struct {
	config Config
	copies Copies // nil: none
	log    *zap.Logger
	ready  chan struct{}
	full   chan struct{} // holds a mark when a snapshot is due
	opens  atomic.Uint64 // counts the calls of Open

	// Set before ready is closed.
	arena   *arena.Arena
	journal *journal.Journal
	began   time.Time
	group   *errgroup.Group
	ctx     context.Context //nolint:containedctx // that of Run

	snapshots sync.Mutex      // held while a snapshot is taken or read; guards what follows
	number    uint64          // of the newest file of images
	spoiled   map[uint64]bool // files of images that are damaged

	mu    sync.Mutex // guards all below
	names map[stateapi.Name]*namespace
	// sessions has those that opened a namespace last.
	sessions map[uint64]*namespace
	taken    uint64 // position of the newest snapshot
}

// New makes a Store that nothing has opened yet.
func New(config Config, log *zap.Logger) *Store {
	if config.Capacity == 0 {
		config.Capacity = DefaultCapacity
	}
	if config.SnapshotBytes == 0 {
		config.SnapshotBytes = DefaultSnapshotBytes
	}
	return &Store{
		config: config, log: log, ready: make(chan struct{}), full: make(chan struct{}, 1), spoiled: map[uint64]bool{},
		names: map[stateapi.Name]*namespace{}, sessions: map[uint64]*namespace{},
	}
}

// Ready is closed when namespaces can be opened.
func (s *Store) Ready() <-chan struct{} { return s.ready }

// spawn runs something until Run ends.
func (s *Store) spawn(do func(ctx context.Context)) {
	s.group.Go(func() error {
		do(s.ctx)
		return nil
	})
}

// newID is a random number that is not 0.
func newID() uint64 {
	var b [8]byte
	for {
		_, _ = rand.Read(b[:]) // never fails
		if id := binary.LittleEndian.Uint64(b[:]); id != 0 {
			return id
		}
	}
}

func (s *Store) find(name stateapi.Name) *namespace {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.names[name]
}

// Open begins a session and ends older ones; a namespace that is not there comes into being. resume names a session that goes on if no
// newer one has begun.
func (s *Store) Open(ctx context.Context, d stateapi.Definition, resume uint64) (Opened, error) {
	select {
	case <-s.ready:
	default:
		return Opened{}, fmt.Errorf("states are being read from the disk: %w", stateapi.ErrNotReady)
	}
	call := s.opens.Add(1)
	if d.Shards == 0 {
		d.Shards = stateapi.DefaultShards
	}
	if s.copies != nil {
		was, err := s.copies.Ready(ctx, d)
		if err != nil {
			return Opened{}, fmt.Errorf("open %s: %w", called(d.Name), err)
		}
		d.Shards = was.Shards
	}
	if resume != 0 && s.find(d.Name) == nil {
		s.log.Error("a running task's keyed state is gone from this machine and has no replica, so it begins empty",
			zap.Any("state", d.Name), zap.String("dir", s.config.Dir))
	}
	n, err := s.namespaceOf(d)
	if err != nil {
		return Opened{}, err
	}
	if err := n.begin(ctx); err != nil {
		return Opened{}, err
	}
	defer n.end()
	n.mu.Lock()
	err = n.admits(d, resume)
	same := resume != 0 && n.saved.Session == resume
	d.Shards, n.saved.Used = n.saved.Def.Shards, time.Now() // the table's stay what they were
	n.mu.Unlock()
	if err != nil {
		return Opened{}, err
	}
	if !same {
		if call < n.opener { // it has waited, and its client may be long gone; one that is not asks again
			return Opened{}, fmt.Errorf("%s was opened meanwhile: %w", called(d.Name), stateapi.ErrNotReady)
		}
		n.opener = call
		r := record{Kind: kindOpen, ID: n.id, Def: &d, Session: newID(), Time: time.Now()}
		if err := s.write(ctx, n, r, nil); err != nil {
			return Opened{}, err
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.gone {
		return Opened{}, stateapi.ErrNotReady
	}
	n.table.SetSession(n.saved.Session)
	return Opened{
		Session: n.saved.Session, ArenaPath: s.arena.Path(), ArenaID: s.arena.ID(), Descriptor: n.table.Descriptor(), NamespaceID: n.id,
		Commit: n.saved.Commit, Prepared: n.saved.Prepared, TxID: n.saved.TxID, Batch: n.saved.Batch,
	}, nil
}

// admits says what speaks against a session. The caller holds mu.
func (n *namespace) admits(d stateapi.Definition, resume uint64) error {
	was := n.saved.Def
	name := called(d.Name)
	switch {
	case n.gone:
		return fmt.Errorf("%s: %w", name, stateapi.ErrNotReady)
	case n.fault != nil:
		return n.refusal()
	case was.Tasks != d.Tasks:
		return fmt.Errorf("%s: it has %d tasks now and had %d: %w", name, d.Tasks, was.Tasks, stateapi.ErrTasks)
	case was.Encoder != d.Encoder:
		return fmt.Errorf("%s: the encoder is %q and was %q: %w", name, d.Encoder, was.Encoder, stateapi.ErrEncoder)
	case resume != 0 && n.saved.Session != 0 && n.saved.Session != resume:
		return fmt.Errorf("%s: %w", name, stateapi.ErrFenced)
	}
	return nil
}

// namespaceOf finds a namespace or makes an empty one. It is durable with its first session.
func (s *Store) namespaceOf(d stateapi.Definition) (*namespace, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := s.names[d.Name]; n != nil {
		return n, nil
	}
	n := newNamespace(saved{ID: newID(), Def: d, Used: time.Now()})
	t, err := table.New(s.arena, n.id, int(d.Shards), &s.config.Table)
	if err != nil {
		return nil, fmt.Errorf("begin a state: %w", err)
	}
	n.table, n.saved.Position = t, s.journal.End()
	t.SetPosition(n.saved.Position)
	s.names[n.saved.Def.Name] = n
	return n, nil
}

// write journals a record, has it durable, and notes it.
func (s *Store) write(ctx context.Context, n *namespace, r record, batch []byte) error {
	parts, err := r.encode(batch)
	if err != nil {
		return err
	}
	n.mu.Lock()
	n.writing++
	n.mu.Unlock()
	_, end, err := s.journal.Append(n.id, parts...)
	if err == nil {
		// The record is in the journal: whatever becomes of the caller, this process goes on from it as a start would.
		err = s.journal.Sync(context.WithoutCancel(ctx), end)
	}
	if err != nil && !errors.Is(err, stateapi.ErrNoRoom) { // nobody knows what is on the disk
		s.group.Go(func() error { return fmt.Errorf("journal of keyed state: %w", err) })
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.writing--
	if err != nil {
		return err
	}
	for _, f := range n.feeds {
		f.add(r, batch)
	}
	older := n.saved.Session
	if c, ok := n.saved.note(r, batch); ok {
		c.position = end
		n.push(c, s)
	}
	n.saved.Used = time.Now()
	if r.Kind == kindOpen {
		s.mu.Lock()
		delete(s.sessions, older)
		s.sessions[r.Session] = n
		s.mu.Unlock()
	}
	s.due(end)
	return nil
}

// due asks for a snapshot when the journal has grown enough.
func (s *Store) due(end uint64) {
	s.mu.Lock()
	taken, least := s.taken, uint64(s.config.SnapshotBytes)
	s.mu.Unlock()
	if end-taken < max(least, min(s.arena.InUse()/2, 8*least)) {
		return
	}
	select {
	case s.full <- struct{}{}:
	default:
	}
}

// change makes a session's change. already says that it was made before.
func (s *Store) change(ctx context.Context, session uint64, r record, batch []byte, check func(*saved) (already bool, err error)) (uint64, error) {
	s.mu.Lock()
	n := s.sessions[session]
	s.mu.Unlock()
	if n == nil {
		return 0, stateapi.ErrFenced
	}
	if err := n.begin(ctx); err != nil {
		return 0, err
	}
	defer n.end()
	if err := n.keepUp(ctx); err != nil {
		return 0, err
	}
	n.mu.Lock()
	d := n.saved.Def
	err := n.allows(session)
	already := false
	if err == nil && check != nil {
		if already, err = check(&n.saved); err != nil {
			err = fmt.Errorf("%s: %w", called(d.Name), err)
		}
	}
	commit := n.saved.Commit
	n.mu.Unlock()
	switch {
	case err != nil:
		return 0, err
	case already && s.copies == nil:
		return commit, nil
	case already:
		return commit, s.copies.Spread(ctx, d)
	}
	r.ID = n.id
	defer n.answerFirst()()
	if err := s.writeEverywhere(ctx, n, d, r, batch); err != nil {
		return 0, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.saved.Commit, nil
}

// writeEverywhere is write, here and on all copies.
func (s *Store) writeEverywhere(ctx context.Context, n *namespace, d stateapi.Definition, r record, batch []byte) (err error) {
	if s.copies == nil {
		return s.write(ctx, n, r, batch)
	}
	if r.Note, err = s.copies.Begin(ctx, d, r.Kind, r.TxID, batch); err != nil {
		return err
	}
	if err := s.write(ctx, n, r, batch); err != nil {
		s.copies.Abandon(d.Name)
		return err
	}
	return s.copies.Spread(ctx, d)
}

// allows says whether a session may change the namespace. The caller holds mu.
func (n *namespace) allows(session uint64) error {
	switch {
	case n.gone, n.saved.Session != session:
		return stateapi.ErrFenced
	case n.fault != nil:
		return n.refusal()
	}
	return nil
}

// Prepare makes a batch durable under txid, in place of what is prepared. The store keeps the batch's bytes.
func (s *Store) Prepare(ctx context.Context, session uint64, txid int64, batch []byte) error {
	if err := table.Check(batch); err != nil {
		return err
	}
	_, err := s.change(ctx, session, record{Kind: KindPrepare, TxID: txid}, batch, nil)
	return err
}

// AnyTx as the last committed txid stands for whichever comes: a state from another site may meet the second half of a checkpoint that it had no part in.
const AnyTx = math.MinInt64

// Commit makes what is prepared under txid visible for good and returns the commit's number, when the mark is durable; the table
// follows. To commit the last committed txid again succeeds.
func (s *Store) Commit(ctx context.Context, session uint64, txid int64) (uint64, error) {
	return s.change(ctx, session, record{Kind: KindCommit, TxID: txid}, nil, func(have *saved) (bool, error) {
		switch {
		case have.Prepared && have.TxID == txid:
			return false, nil
		case have.HasLast && (have.LastTx == txid || have.LastTx == AnyTx && !have.Prepared):
			return true, nil
		}
		return false, fmt.Errorf("commit of %d: %w", txid, stateapi.ErrUnknownPrepare)
	})
}

// Write commits a batch without a txid; what is prepared stays so. The store keeps the batch's bytes.
func (s *Store) Write(ctx context.Context, session uint64, batch []byte) (uint64, error) {
	if err := table.Check(batch); err != nil {
		return 0, err
	}
	empty := binary.LittleEndian.Uint32(batch) == 0
	return s.change(ctx, session, record{Kind: KindWrite}, batch, func(*saved) (bool, error) { return empty, nil })
}

// Rollback drops what is prepared.
func (s *Store) Rollback(ctx context.Context, session uint64) error {
	_, err := s.change(ctx, session, record{Kind: KindRollback}, nil, func(have *saved) (bool, error) { return !have.Prepared, nil })
	return err
}

// Drop removes all keys and what is prepared.
func (s *Store) Drop(ctx context.Context, session uint64) error {
	_, err := s.change(ctx, session, record{Kind: KindDrop}, nil, nil)
	return err
}

// reading finds a session's namespace, with everything committed in its table. It returns with the namespace's mu held.
func (s *Store) reading(ctx context.Context, session uint64) (*namespace, error) {
	s.mu.Lock()
	n := s.sessions[session]
	s.mu.Unlock()
	if n == nil {
		return nil, stateapi.ErrFenced
	}
	if err := n.current(ctx); err != nil {
		return nil, err
	}
	if err := n.allows(session); err != nil {
		n.mu.Unlock()
		return nil, err
	}
	return n, nil
}

// Get appends the committed value of key to dst.
func (s *Store) Get(ctx context.Context, session uint64, dst, key []byte) ([]byte, bool, error) {
	n, err := s.reading(ctx, session)
	if err != nil {
		return dst, false, err
	}
	defer n.mu.Unlock()
	value, found, err := n.table.Get(dst, key)
	return value, found, n.checked(s, err)
}

func (s *Store) all() []*namespace {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.names))
}

// Namespaces lists what there is, by name.
func (s *Store) Namespaces() []Info {
	all := s.all()
	infos := make([]Info, len(all))
	for i, n := range all {
		infos[i] = n.info()
	}
	slices.SortFunc(infos, func(a, b Info) int { return compareNames(a.Name, b.Name) })
	return infos
}

// Remove removes a namespace with all that is known of it, here and elsewhere; its sessions are fenced.
func (s *Store) Remove(ctx context.Context, name stateapi.Name) error {
	if err := s.opened(ctx); err != nil {
		return err
	}
	if n := s.find(name); n != nil && s.copies != nil {
		if err := s.copies.Forget(ctx, n.info().Definition); err != nil {
			return err
		}
	}
	return s.remove(ctx, name)
}

// Evict removes a namespace from this machine only.
func (s *Store) Evict(ctx context.Context, name stateapi.Name) error {
	if err := s.opened(ctx); err != nil {
		return err
	}
	return s.remove(ctx, name)
}

func (s *Store) opened(ctx context.Context) error {
	select {
	case <-s.ready:
		return nil
	case <-ctx.Done():
		return errors.Join(stateapi.ErrNotReady, ctx.Err())
	}
}

func (s *Store) remove(ctx context.Context, name stateapi.Name) error {
	n := s.find(name)
	if n == nil {
		return nil
	}
	if err := n.begin(ctx); err != nil { // else a session that begins now would bring it back at the next start
		return err
	}
	defer n.end()
	if s.find(name) != n {
		return nil
	}
	if err := s.write(ctx, n, record{Kind: kindRemove, ID: n.id}, nil); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.gone, n.queue = true, nil
	if n.table != nil {
		n.table.Free()
	}
	s.forget(n)
	return nil
}

// forget has nobody find a namespace any more. The caller holds its mu.
func (s *Store) forget(n *namespace) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names[n.saved.Def.Name] == n {
		delete(s.names, n.saved.Def.Name)
	}
	delete(s.sessions, n.saved.Session)
}
