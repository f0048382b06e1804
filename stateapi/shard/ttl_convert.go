// SPDX-License-Identifier: Apache-2.0

// This file adds deadlines to the values of an existing namespace, and removes them.

package shard

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// convertBytes is about how many bytes of entries one step of a conversion rewrites.
const convertBytes = 1 << 20

// A prepared batch that has been converted deletes one of these keys, which do not exist.
const (
	addedMark   = statettl.Key + "+"
	removedMark = statettl.Key + "-"
)

// convert plans the next step of a conversion. The caller holds mu.
//
// The invariant is that the record always says which values have deadlines. The steps are:
//
//  1. SetTTL commits a record with the phase Adding or Removing. No client can read the state from then on.
//  2. A prepared batch is prepared again with converted values. That cannot change the record too, so the batch carries a mark which
//     keeps it from being converted twice.
//  3. The entries are rewritten in hash order. Each page is one commit together with the record's new cursor, and the last page sets
//     the phase On or deletes the record.
//
// Each step is an ordinary replicated change, so after a crash or a recovery the next client continues where the last one stopped.
func (n *namespace) convert(s *Store, r statettl.Record, wall int64, e *edit) error {
	if n.saved.Prepared {
		if err := convertPrepared(n.saved.Batch, r, e); err != nil || e.prepare {
			return err
		}
	}
	page, next, err := s.page(n, r.Cursor, convertBytes)
	if err != nil {
		return err
	}
	// Values that grow in hash order would crowd one end of their segment.
	rand.Shuffle(len(page), func(i, j int) { page[i], page[j] = page[j], page[i] })
	for _, entry := range page {
		if string(entry.Key) == statettl.Key {
			continue
		}
		if err := e.convert(r, entry.Key, entry.Value); err != nil {
			return err
		}
	}
	r.Cursor, r.Wall = next, wall
	switch {
	case next != 0:
		e.record(r)
	case r.Phase == statettl.Adding:
		r.Phase = statettl.On
		e.record(r)
	default:
		e.batch.Delete([]byte(statettl.Key))
	}
	return nil
}

// convertPrepared plans step 2, unless the batch shows that it is done.
func convertPrepared(batch []byte, r statettl.Record, e *edit) error {
	mark, done := addedMark, false
	if r.Phase == statettl.Removing {
		mark = removedMark
	}
	err := stateapi.Operations(batch, func(_ byte, key, _ []byte) error {
		done = done || string(key) == mark
		return nil
	})
	if err != nil || done {
		return err
	}
	e.prepare = true
	e.batch.Delete([]byte(mark))
	return stateapi.Operations(batch, func(op byte, key, value []byte) error {
		switch {
		case statettl.Reserved(key): // the mark of an earlier conversion
		case op == stateapi.OpDelete:
			e.batch.Delete(key)
		default:
			return e.convert(r, key, slices.Clip(value))
		}
		return nil
	})
}

// convert adds one converted entry to the edit. An entry that has expired is deleted, because it would otherwise come back.
func (e *edit) convert(r statettl.Record, key, value []byte) error {
	if r.Phase == statettl.Adding {
		e.batch.Put(key, statettl.Append(value, r.Time+int64(r.TTL)*1000))
		return nil
	}
	value, deadline, err := statettl.Split(value)
	switch {
	case err != nil:
		return fmt.Errorf("key %q: %w", key, err)
	case deadline <= r.Time:
		e.batch.Delete(key)
		e.expired++
	default:
		e.batch.Put(key, value)
	}
	return nil
}

// checkRoomForDeadlines refuses a conversion that could not finish, because a value is too long to take a deadline. The caller holds mu.
func (n *namespace) checkRoomForDeadlines() error {
	check := func(_ byte, key, value []byte) error {
		if len(value) > table.MaxValue-statettl.Size {
			return fmt.Errorf("%s: the value of key %q has %d bytes, and at most %d can have a time to live: %w",
				describe(n.saved.Def.Name), key, len(value), table.MaxValue-statettl.Size, stateapi.ErrTooLarge)
		}
		return nil
	}
	var err error
	for key, value := range n.table.All(&err) {
		if err := check(stateapi.OpPut, key, value); err != nil {
			return err
		}
	}
	if err != nil || !n.saved.Prepared {
		return err
	}
	return stateapi.Operations(n.saved.Batch, check)
}
