// SPDX-License-Identifier: Apache-2.0

package client

// This file implements stateapi.State on top of a session.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
)

const (
	// maxKey and maxValue limit the length of keys and values, in bytes.
	maxKey   = 32 << 10
	maxValue = 64 << 20
	// pageSize is how many bytes of entries an iteration asks for at a time.
	pageSize = 1 << 20
)

// Config configures a client.
type Config struct {
	// Socket is the path of the server's socket; see SocketVariable.
	Socket string
	// Wait limits how long a call waits without an answer and without progress. A call waits longer for as long as the server
	// reports that it is recovering or loading the state. 0 means DefaultWait.
	Wait time.Duration
	// Advanced, if not nil, is set to true by a waiting call whenever the server reports such progress.
	Advanced *atomic.Bool
	// Remote sends all reads to the server instead of mapping its shared memory.
	Remote bool
	Log    *zap.Logger
	// TTL is how long an entry lives after its last put, in whole seconds. With 0, entries never expire, and opening a state that has a
	// time to live removes it.
	TTL time.Duration
	// MaxGap is how long a state with a time to live may have been unused, according to the machine's clock. Open refuses a longer
	// gap, because the clock may be wrong. 0 means one week.
	MaxGap time.Duration
	// Clock replaces the machine's clock for the time to live, if it is set.
	Clock Clock
}

// SocketVariable is the environment variable with the socket of the machine's state server.
const SocketVariable = "GUST_STATE_SOCKET"

// DefaultWait is shorter than Storm's default timeouts for messages and for child processes.
const DefaultWait = 20 * time.Second

// ErrUnreachable reports that the server was unreachable, or made no progress with a call, for all of Config.Wait.
var ErrUnreachable = errors.New("the state server is away")

// State is an open state.
type State struct {
	session *session

	// dirty holds the changes that have not been sent to the server.
	dirty     *changes
	inFlight  *changes   // nil unless a commit runs in the background
	attempt   *sentWrite // the write of inFlight
	prepared  *changes   // nil if nothing is prepared
	txid      int64      // the txid of prepared
	committed []commit   // commits that the table may not have yet, oldest first
	batch     stateapi.Batch
}

var _ stateapi.State = (*State)(nil)

// commit holds the changes of one commit.
type commit struct {
	number  uint64
	changes *changes
}

// Open opens a state, which fences any other client that has it open, and waits until the table shows
// everything that was committed. Cancelling ctx ends the wait.
func Open(ctx context.Context, cfg Config, d stateapi.Definition) (*State, error) {
	cfg.Wait = cmp.Or(cfg.Wait, DefaultWait)
	cfg.Log = cmp.Or(cfg.Log, zap.NewNop())
	session, err := openSession(ctx, cfg, d)
	if err != nil {
		return nil, errors.Join(err, session.close())
	}
	s := &State{session: session, dirty: newChanges()}
	if o := &s.session.opened; o.Prepared {
		if s.prepared, err = fromBatch(o.Batch); err != nil {
			return nil, errors.Join(fmt.Errorf("%s: prepared batch: %w", s.session, err), s.session.close())
		}
		s.txid, o.Batch = o.TxID, nil
	}
	return s, nil
}

// Get appends the value of key to dst.
func (s *State) Get(dst, key []byte) ([]byte, bool, error) {
	if s.session.clock != nil {
		return s.getExpiring(dst, key)
	}
	return s.get(dst, key)
}

// get appends the value of key as it is stored.
func (s *State) get(dst, key []byte) ([]byte, bool, error) {
	if e, ok := s.dirty.get(key); ok {
		return e.append(dst)
	}
	if s.inFlight != nil {
		if e, ok := s.inFlight.get(key); ok {
			return e.append(dst)
		}
	}
	if s.prepared != nil {
		if e, ok := s.prepared.get(key); ok {
			return e.append(dst)
		}
	}
	for {
		t := s.session.table
		if t == nil {
			return s.session.get(dst, key)
		}
		s.dropApplied()
		for _, c := range slices.Backward(s.committed) {
			if e, ok := c.changes.get(key); ok {
				return e.append(dst)
			}
		}
		out, ok, err := t.Get(dst, key)
		switch {
		case err == nil:
			return out, ok, nil
		case t.gone(err):
			if err := s.session.reopen(); err != nil {
				return dst, false, err
			}
		default:
			return s.session.get(dst, key)
		}
	}
}

func (e *change) append(dst []byte) ([]byte, bool, error) {
	if e.deleted {
		return dst, false, nil
	}
	return append(dst, e.value...), true, nil
}

// dropApplied discards the commits that the table now has.
func (s *State) dropApplied() {
	if len(s.committed) == 0 {
		return
	}
	applied, done := s.session.table.Applied(), 0
	for done < len(s.committed) && s.committed[done].number <= applied {
		done++
	}
	s.committed = slices.Delete(s.committed, 0, done)
}

// Put sets key to value.
func (s *State) Put(key, value []byte) error {
	if err := s.fits("key", len(key), maxKey); err != nil {
		return err
	}
	if s.session.clock != nil {
		return s.putExpiring(key, value)
	}
	if err := s.fits("value", len(value), maxValue); err != nil {
		return err
	}
	s.dirty.put(key, value)
	return nil
}

// Delete removes key.
func (s *State) Delete(key []byte) error {
	if len(key) <= maxKey { // a longer key cannot exist
		s.dirty.delete(key)
	}
	return nil
}

func (s *State) fits(what string, n, limit int) error {
	if n <= limit {
		return nil
	}
	return fmt.Errorf("%s: %s of %d bytes, %d are allowed: %w", s.session, what, n, limit, stateapi.ErrTooLarge)
}

// All yields every key with its value. The slices are valid until the next step, and the state must not be
// changed during the iteration.
func (s *State) All(err *error) iter.Seq2[[]byte, []byte] {
	if s.session.clock != nil {
		return func(yield func([]byte, []byte) bool) { *err = s.eachExpiring(yield) }
	}
	return func(yield func([]byte, []byte) bool) { *err = s.each(yield) }
}

func (s *State) each(yield func([]byte, []byte) bool) error {
	over := newChanges() // uncommitted changes, which override the server's entries
	if s.prepared != nil {
		over.merge(s.prepared)
	}
	if s.inFlight != nil {
		over.merge(s.inFlight)
	}
	over.merge(s.dirty)
	for cursor := uint64(0); ; {
		page, next, err := s.session.iterate(cursor)
		if err != nil {
			return err
		}
		for _, e := range page {
			if _, ok := over.get(e.Key); !ok && !yield(e.Key, e.Value) {
				return nil
			}
		}
		cursor = next
		if cursor == 0 {
			break
		}
	}
	for i := range over.list {
		if e := &over.list[i]; !e.deleted && !yield([]byte(e.key), e.value) {
			return nil
		}
	}
	return nil
}

// Prepare makes the changes durable under txid.
func (s *State) Prepare(txid int64) error {
	if err := s.endCommit(); err != nil {
		return err
	}
	s.batch.Reset()
	all := s.dirty
	if s.prepared != nil {
		all = newChanges()
		all.merge(s.prepared)
		all.merge(s.dirty)
	}
	all.into(&s.batch)
	if err := s.session.prepare(txid, s.batch.Bytes()); err != nil {
		return err
	}
	s.prepared, s.txid, s.dirty = all, txid, newChanges()
	s.shrink()
	return nil
}

// Commit commits the changes that were prepared under txid.
func (s *State) Commit(txid int64) error {
	if err := s.endCommit(); err != nil {
		return err
	}
	number, err := s.session.commit(txid)
	if err != nil {
		return err
	}
	if s.prepared != nil && s.txid == txid {
		s.keep(number, s.prepared)
		s.prepared = nil
	}
	return nil
}

// CommitNow commits the unprepared changes in one step.
func (s *State) CommitNow() error {
	if err := s.endCommit(); err != nil {
		return err
	}
	s.batch.Reset()
	s.dirty.into(&s.batch)
	number, err := s.session.write(s.batch.Bytes())
	if err != nil {
		return err
	}
	s.keep(number, s.dirty)
	s.dirty = newChanges()
	s.shrink()
	return nil
}

// keep remembers committed changes until the table has them. Reads through the server do not need that, because
// the server waits for its table.
func (s *State) keep(number uint64, c *changes) {
	if s.session.table == nil {
		s.committed = nil
		return
	}
	s.dropApplied() // also here, because a bolt may never read
	if len(c.list) > 0 {
		s.committed = append(s.committed, commit{number, c})
	}
}

// shrink releases the buffer of an unusually large batch.
func (s *State) shrink() {
	if cap(s.batch.Bytes()) > 4<<20 {
		s.batch = stateapi.Batch{}
	}
}

// Rollback drops all uncommitted changes, whether prepared or not.
func (s *State) Rollback() error {
	if err := s.endCommit(); err != nil {
		return err
	}
	if err := s.session.rollback(); err != nil {
		return err
	}
	s.dirty, s.prepared = newChanges(), nil
	return nil
}

// Close ends the session.
func (s *State) Close() error { return errors.Join(s.endCommit(), s.session.close()) }

// Loading reports whether the state was still arriving at the last request. Reads are then slower.
func (s *State) Loading() bool { return s.session.opened.ArenaPath == "" }
