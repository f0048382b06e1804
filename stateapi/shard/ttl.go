// SPDX-License-Identifier: Apache-2.0

// This file turns a namespace's time to live on and off, and keeps its clock. internal/format/statettl describes what is stored.

package shard

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/stateapi"
)

// Format says which values a client can read. The numbers are part of the socket protocol.
type Format uint8

// The formats.
const (
	PlainValues   Format = iota // without deadlines
	AnyValues                   // the client only copies values, or only calls SetTTL
	WithDeadlines               // every value ends with a deadline
)

// Reading is a reading of a state's clock together with one of the machine's clock, both in milliseconds.
type Reading struct{ Time, Wall int64 }

// TTL asks for a time to live.
type TTL struct {
	Seconds uint32 // 0 turns it off
	MaxGap  uint32 // the most seconds by which Wall may be ahead of the state's last use
	Wall    int64  // the machine's clock, in milliseconds since 1970
}

// TTLProgress is the result of SetTTL.
type TTLProgress struct {
	Done    bool   // otherwise the call must be repeated
	Time    int64  // the state's clock, which is durable
	Warning string // for the task's log, or ""
}

// leastGapToReport keeps ordinary restarts out of the log. A running state records its clock at least once in recordEvery.
const leastGapToReport = 2 * recordEvery

// expiryRecord returns the namespace's record, which is Off if there is none. The caller holds mu, and all commits can be read.
func (n *namespace) expiryRecord(s *Store) (statettl.Record, error) {
	value, found, err := s.get(n, nil, []byte(statettl.Key))
	if err != nil || !found {
		return statettl.Record{}, n.repairIfDamaged(s, err)
	}
	r, err := statettl.Parse(value)
	if err != nil {
		return r, fmt.Errorf("%s: %w", describe(n.saved.Def.Name), err)
	}
	return r, nil
}

// checkFormat refuses a client that would misread the namespace. The caller holds the change lock.
func (n *namespace) checkFormat(ctx context.Context, s *Store, format Format) error {
	if format == AnyValues {
		return nil
	}
	if err := n.lockKeys(ctx, []byte(statettl.Key)); err != nil {
		return err
	}
	defer n.mu.Unlock()
	if n.starved() {
		return n.faultError()
	}
	r, err := n.expiryRecord(s)
	switch {
	case err != nil:
		return err
	case format == PlainValues && r.Phase != statettl.Off: // Clients up to release 0.4.0 look for the key in this text.
		return fmt.Errorf("%s: its entries have a time to live (%s), which this client cannot read; upgrade the client: %w",
			describe(n.saved.Def.Name), statettl.TTLKey, stateapi.ErrEncoder)
	case format == WithDeadlines && r.Phase != statettl.On:
		return fmt.Errorf("%s: it was lost, or another client has turned its time to live off; restart the task: %w",
			describe(n.saved.Def.Name), stateapi.ErrEncoder)
	}
	return nil
}

// edit is a change that the store makes itself. It has no batch if there is nothing to change.
type edit struct {
	prepare bool // the batch replaces the prepared one, and is not committed
	batch   stateapi.Batch
	expired uint64 // entries that the batch deletes
}

func (e *edit) record(r statettl.Record) { e.batch.Put([]byte(statettl.Key), r.Bytes()) }

// edit makes a change that depends on the namespace's content, in the way that Store.change describes. plan runs with the change lock
// and mu held and with all commits readable, so no client's change can come between its reads and the write. The namespace may be starved.
// During a load, plan can count only on the record.
func (s *Store) edit(ctx context.Context, session uint64, plan func(*namespace, statettl.Record, *edit) error) error {
	s.mu.Lock()
	n := s.sessions[session]
	s.mu.Unlock()
	if n == nil {
		return stateapi.ErrFenced
	}
	if err := n.lockChanges(ctx); err != nil {
		return err
	}
	defer n.unlockChanges()
	if err := n.lockKeys(ctx, []byte(statettl.Key)); err != nil {
		return err
	}
	var e edit
	var have statettl.Record
	err := n.checkSession(session)
	if err == nil || errors.Is(err, stateapi.ErrNoRoom) {
		have, err = n.expiryRecord(s)
	}
	if err == nil {
		err = n.repairIfDamaged(s, plan(n, have, &e))
	}
	d, r := n.saved.Def, record{Kind: KindWrite, ID: n.id}
	if e.prepare {
		r.Kind, r.TxID = KindPrepare, n.saved.TxID
	}
	n.mu.Unlock()
	switch {
	case err != nil, e.batch.Len() == 0 && s.replicator == nil:
		return err
	case e.batch.Len() == 0:
		return s.replicator.Spread(ctx, d) // what plan has read may not be on all replicas yet
	}
	defer n.delayApplier()()
	if err := s.writeEverywhere(ctx, n, d, r, e.batch.Bytes()); err != nil {
		return err
	}
	n.expired.Add(e.expired)
	return nil
}

// SetTTL takes one step towards a time to live, or towards none. A client repeats the call until it is done, before it reads anything.
//
// A state that has a time to live already needs one step, which adds to its clock the time since its last use. That is the only use of
// the machine's clock: a running task counts elapsed time, which no adjustment affects. A gap below zero counts as zero, and one above
// MaxGap is refused.
//
// Turning it on or off rewrites all values, as namespace.convert describes. The state's clock stands still meanwhile, and a conversion that
// was interrupted is finished before another begins.
func (s *Store) SetTTL(ctx context.Context, session uint64, want TTL) (p TTLProgress, err error) {
	if want.Seconds > statettl.MaxSeconds || want.MaxGap > statettl.MaxSeconds {
		return p, fmt.Errorf("a time to live or a gap of more than %d seconds: %w", statettl.MaxSeconds, stateapi.ErrTooLarge)
	}
	err = s.edit(ctx, session, func(n *namespace, r statettl.Record, e *edit) (err error) {
		if n.starved() {
			return n.faultError()
		}
		d := n.saved.Def
		settled := statettl.Off
		if want.Seconds > 0 {
			settled = statettl.On
		}
		switch {
		case n.load != nil && r.Phase != settled: // a conversion needs all keys
			return fmt.Errorf("%s: %w", describe(d.Name), errLoading)
		case r.Phase == statettl.Adding || r.Phase == statettl.Removing:
			return n.convert(s, r, want.Wall, e)
		case r.Phase == statettl.Off && want.Seconds == 0:
			p.Done = true
			return nil
		case want.Seconds > 0 && (strings.HasPrefix(d.Component, "$") || d.Encoder == stateapi.DataflowEncoder):
			return fmt.Errorf("%s: the states of checkpoint spouts and dataflows take no time to live: %w", describe(d.Name), stateapi.ErrDenied)
		case r.Phase == statettl.Off:
			e.record(statettl.Record{Phase: statettl.Adding, TTL: want.Seconds, Wall: want.Wall})
			return n.checkRoomForDeadlines()
		}
		filled := n.table.Stats().Entries > 1 || n.saved.Prepared || n.load != nil
		if r, p.Warning, err = afterGap(r, want, filled); err != nil {
			return fmt.Errorf("%s: %w", describe(d.Name), err)
		}
		if p.Warning != "" {
			s.log.Warn("keyed state: "+p.Warning, zap.Any("state", d.Name))
		}
		if p.Done, p.Time = want.Seconds > 0, r.Time; p.Done {
			r.TTL = want.Seconds
		} else {
			r.Phase = statettl.Removing
			s.log.Info("removing the time to live of a state, because its component no longer has one", zap.Any("state", d.Name))
		}
		e.record(r)
		return nil
	})
	return p, err
}

// afterGap advances a record by the time in which no task has used its state. filled says whether the state has anything to lose.
func afterGap(r statettl.Record, want TTL, filled bool) (after statettl.Record, warning string, err error) {
	seconds := max(want.Wall-r.Wall, 0) / 1000
	text := func(wall int64) string { return time.UnixMilli(wall).UTC().Format(time.RFC3339) }
	gap := fmt.Sprintf("this machine's clock shows %s, which is %d seconds after the state's last use at %s", text(want.Wall), seconds, text(r.Wall))
	switch {
	case !filled:
		r.Wall = want.Wall
		return r, "", nil
	case seconds > int64(want.MaxGap):
		return r, "", fmt.Errorf("%s; correct the clock, or raise %s above that number to let the entries expire: %w",
			gap, statettl.MaxGapKey, stateapi.ErrDenied)
	case seconds >= int64(max(r.TTL/2, uint32(leastGapToReport/time.Second))):
		warning = fmt.Sprintf("%s; with a time to live of %d seconds, many or all of its entries have expired", gap, r.TTL)
	}
	r.Time, r.Wall = r.Time+max(want.Wall-r.Wall, 0), want.Wall
	return r, warning, nil
}

// Advance makes a reading of the state's clock durable, unless a later one is, and returns the time that is. From then on, the client may
// hide the entries whose deadlines are not after that time.
func (s *Store) Advance(ctx context.Context, session uint64, to Reading) (durable int64, err error) {
	err = s.edit(ctx, session, func(n *namespace, r statettl.Record, e *edit) error {
		durable = max(r.Time, to.Time)
		return n.advance(r, to, e)
	})
	return durable, err
}

// advance adds a newer reading to an edit. The caller holds mu.
func (n *namespace) advance(r statettl.Record, to Reading, e *edit) error {
	if r.Phase != statettl.On {
		return fmt.Errorf("%s has no time to live: %w", describe(n.saved.Def.Name), stateapi.ErrEncoder)
	}
	if to.Time > r.Time {
		r.Time, r.Wall = to.Time, to.Wall
		e.record(r)
	}
	return nil
}
