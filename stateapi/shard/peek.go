// SPDX-License-Identifier: Apache-2.0

// This file reads entries for people. It needs no session, and locks a namespace for one segment or one key at a time.

package shard

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// Sample is a key with the beginning of its committed value. Length is that of the whole value.
type Sample struct {
	Key, Value []byte
	Length     int
}

// PageLimits bound one call of Browse.
type PageLimits struct {
	// A page ends with the entry that reaches Entries, or Bytes of keys and values.
	Entries, Bytes int
	// Value is the length to which values are cut.
	Value int
}

// Peek returns at most limit bytes of a key's committed value.
func (s *Store) Peek(ctx context.Context, name stateapi.Name, key []byte, limit int) (_ Sample, found bool, _ error) {
	n, err := s.lockNamed(ctx, name)
	if err != nil {
		return Sample{}, false, err
	}
	defer n.mu.Unlock()
	record, _, err := s.get(n, nil, []byte(statettl.Key))
	if err != nil {
		return Sample{}, false, n.repairIfDamaged(s, err)
	}
	w, err := s.window(n, segment.Hash(key), allCommits)
	if err != nil {
		return Sample{}, false, n.repairIfDamaged(s, err)
	}
	defer w.close()
	sample, found, err := w.peek(record, key, limit)
	return sample, found, n.repairIfDamaged(s, err)
}

// Browse returns committed entries in the order of their keys' hashes, from the hash cursor on. next is the cursor of the following page,
// or 0 at the end. A key that exists during all calls is returned exactly once, however the table changes between them.
func (s *Store) Browse(ctx context.Context, name stateapi.Name, cursor uint64, limits PageLimits) (page []Sample, next uint64, _ error) {
	for {
		n, err := s.lockNamed(ctx, name)
		if err != nil {
			return nil, 0, err
		}
		page, cursor, err = s.browseSegment(n, page, cursor, &limits)
		err = n.repairIfDamaged(s, err)
		n.mu.Unlock()
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, 0, err
		}
		if cursor == 0 || limits.reached() {
			return page, cursor, nil
		}
	}
}

func (l *PageLimits) reached() bool { return l.Entries <= 0 || l.Bytes <= 0 }

// browseSegment appends entries of the segment for cursor, and subtracts them from left. The caller holds mu.
func (s *Store) browseSegment(n *namespace, page []Sample, cursor uint64, left *PageLimits) (_ []Sample, next uint64, _ error) {
	type hashed struct {
		hash uint64
		key  []byte
	}
	record, _, err := s.get(n, nil, []byte(statettl.Key))
	if err != nil {
		return nil, 0, err
	}
	w, err := s.window(n, cursor, allCommits)
	if err != nil {
		return nil, 0, err
	}
	defer w.close()
	var keys []hashed
	next, err = w.KeysIn(cursor, func(key []byte) {
		if h := segment.Hash(key); h >= cursor {
			keys = append(keys, hashed{h, bytes.Clone(key)})
		}
	})
	if err != nil {
		return nil, 0, err
	}
	slices.SortFunc(keys, func(a, b hashed) int { return cmp.Compare(a.hash, b.hash) })
	for i, k := range keys {
		limit := left.Value
		if i > 0 && left.reached() {
			if k.hash != keys[i-1].hash {
				return page, k.hash, nil
			}
			limit = 0 // A cursor cannot separate keys with one hash, so they exceed the limits, but without their values.
		}
		sample, found, err := w.peek(record, k.key, limit)
		if err != nil {
			return nil, 0, err
		}
		if found {
			page = append(page, sample)
			left.Entries--
			left.Bytes -= len(sample.Key) + len(sample.Value)
		}
	}
	return page, w.clamp(next), nil
}

// peek reads one entry. record is the state's record of its time to live, if it has one.
func (w window) peek(record, key []byte, limit int) (_ Sample, found bool, _ error) {
	if len(record) > 0 {
		return w.peekExpiring(record, key, limit)
	}
	value, length, found, err := w.Peek(key, limit)
	return Sample{Key: key, Value: value, Length: length}, found, err
}

// peekExpiring is peek for a state with a time to live. It leaves out deadlines and expired entries.
func (w window) peekExpiring(record, key []byte, limit int) (sample Sample, found bool, _ error) {
	r, err := statettl.Parse(record)
	if err != nil {
		return Sample{}, false, err
	}
	err = w.View(key, func(stored []byte) {
		var value []byte
		if value, _, found = r.Show(segment.Hash(key), key, stored, time.Now()); found {
			sample = Sample{Key: key, Value: bytes.Clone(value[:min(len(value), limit)]), Length: len(value)}
		}
	})
	return sample, found, err
}

// lockNamed returns a namespace with mu held, once all its commits can be read.
func (s *Store) lockNamed(ctx context.Context, name stateapi.Name) (*namespace, error) {
	n := s.find(name)
	if n == nil {
		return nil, fmt.Errorf("%s is not on this machine: %w", describe(name), stateapi.ErrNotReady)
	}
	return n, n.lockReadable(ctx)
}
