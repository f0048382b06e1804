// SPDX-License-Identifier: Apache-2.0

package client

// This file opens a state for a client that buffers and encodes its changes itself.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
)

// The pause between two looks at the table after a commit grows from firstPoll to maxPoll.
const (
	firstPoll = 100 * time.Microsecond
	maxPoll   = 4 * time.Millisecond
)

// BatchState is an open state that takes its changes as encoded batches, and keeps no copy of them. Reads show committed data only.
//
// It is safe for concurrent use, and Get does not wait for a change in progress unless it has to ask the server. Unlike a State, it
// does not continue with a server that has lost the session: all calls then fail, and the caller must open the state again.
type BatchState struct {
	cancel   context.CancelFunc
	prepared bool
	txid     int64

	// The two sessions have the same id. The writer has no table. The reader has no connection until the table fails it.
	writeMu sync.Mutex
	writer  *session
	readMu  sync.Mutex
	reader  *session
	current *table // the reader's table, once that is known to have all commits that were answered before it was mapped

	ahead map[string]change // what ReadAhead has read; guarded by readMu
}

// OpenBatches opens a state, which fences any other client that has it open, and waits until the table shows everything that was
// committed. Cancelling ctx ends that wait, and has no effect afterwards.
func OpenBatches(ctx context.Context, cfg Config, d stateapi.Definition) (*BatchState, error) {
	if cfg.TTL != 0 {
		return nil, errors.New("a state that takes batches cannot have a time to live")
	}
	cfg.Wait, cfg.Log = cmp.Or(cfg.Wait, DefaultWait), cmp.Or(cfg.Log, zap.NewNop())
	life, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, cancel)()
	writer := newSession(cfg, d)
	writer.life, writer.strict = life, true
	if err := writer.open(life); err != nil {
		cancel()
		return nil, errors.Join(err, writer.close())
	}
	reader := *writer
	reader.conn, writer.table, writer.cfg.Remote = nil, nil, true
	return &BatchState{
		cancel: cancel, prepared: writer.opened.Prepared, txid: writer.opened.TxID, writer: writer, reader: &reader, current: reader.table,
	}, nil
}

// Prepared returns the transaction that was prepared, but not committed, when the state was opened.
func (s *BatchState) Prepared() (txid int64, ok bool) { return s.txid, s.prepared }

// Get appends the committed value of key to dst, and reports whether the key exists.
func (s *BatchState) Get(dst, key []byte) ([]byte, bool, error) {
	s.readMu.Lock()
	defer s.readMu.Unlock()
	t, err := s.table()
	if err != nil {
		return dst, false, err
	}
	if t != nil {
		if value, found, err := t.Get(dst, key); err == nil {
			return value, found, nil
		} else if t.gone(err) {
			s.reader.drop() // the request below maps the new table
		}
	}
	if read, ok := s.ahead[string(key)]; ok {
		return read.append(dst)
	}
	return s.reader.get(dst, key)
}

// table returns the reader's table, or nil if it has none. A table that was mapped after a restart of the server may still lack
// commits, so it waits for those. The caller holds readMu.
func (s *BatchState) table() (*table, error) {
	if s.reader.table != s.current {
		if err := s.reader.waitApplied(s.reader.life); err != nil {
			return nil, err
		}
		s.current = s.reader.table
	}
	return s.current, nil
}

// Prepare makes the operations of the batches durable under txid, in their order and without committing them. It replaces an earlier
// prepare that is still uncommitted. The batches are encoded as by stateapi.Batch, and are sent without being copied.
func (s *BatchState) Prepare(txid int64, batches ...[]byte) error {
	for _, batch := range batches {
		if len(batch) < batchHeader {
			return fmt.Errorf("%s: batch of %d bytes: %w", s.writer, len(batch), stateapi.ErrCorrupt)
		}
	}
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	return s.writer.prepare(txid, batches...)
}

// Commit commits the changes that were prepared under txid, and returns when Get shows them. Committing the last committed txid
// again succeeds.
func (s *BatchState) Commit(txid int64) error {
	s.writeMu.Lock()
	number, err := s.writer.commit(txid)
	s.writeMu.Unlock()
	s.readMu.Lock()
	s.ahead = nil
	s.readMu.Unlock()
	if err != nil {
		return err
	}
	wait := s.writer.cfg.Wait
	deadline := time.Now().Add(wait)
	for try := 0; ; try++ {
		late := time.Now().After(deadline)
		if done, err := s.shows(number); done || err != nil {
			return err
		}
		if late {
			return fmt.Errorf("%s: commit %d is not in the table after %v: %w", s.writer, number, wait, ErrUnreachable)
		}
		if err := clock.Wait(s.writer.life, backoff.Delay(firstPoll, maxPoll, try)); err != nil {
			return fmt.Errorf("%s: %w", s.writer, err)
		}
	}
}

// shows reports whether reads show a commit.
func (s *BatchState) shows(commit uint64) (bool, error) {
	s.readMu.Lock()
	defer s.readMu.Unlock()
	switch t := s.reader.table; {
	case t == nil:
		return true, nil // the server waits for its table before it answers a read
	case t.Retired():
		return false, s.reader.reopen()
	default:
		return t.Applied() >= commit, nil
	}
}

// Rollback durably drops the prepared changes, if there are any.
func (s *BatchState) Rollback() error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	return s.writer.rollback()
}

// Verify asks the server whether this session is still the newest, and changes nothing. If it is not, the error wraps stateapi.ErrFenced.
func (s *BatchState) Verify() error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	_, err := s.writer.write(new(stateapi.Batch).Bytes())
	return err
}

// Close interrupts the calls in progress and ends the session. The server may still carry out an interrupted change, but only before
// the state is opened again. Prepared changes are kept for the next session.
func (s *BatchState) Close() error {
	s.cancel()
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	s.readMu.Lock()
	defer s.readMu.Unlock()
	s.current = nil
	s.ahead = nil
	return errors.Join(s.writer.close(), s.reader.close())
}
