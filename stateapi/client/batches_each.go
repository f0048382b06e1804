// SPDX-License-Identifier: Apache-2.0

package client

// This file visits all entries of a BatchState. A dataflow pauses for that in each rollback and each migration, so the entries are read
// from shared memory where that is possible.

import (
	"errors"
	"fmt"

	"github.com/gust-stream/gust/stateapi"
	tables "github.com/gust-stream/gust/stateapi/table"
)

// Each visits all committed entries, in an order that depends on the keys' hashes. It stops at the first error. Nothing may be
// committed meanwhile.
func (s *BatchState) Each(visit func(key, value []byte) error) error {
	for cursor := uint64(0); ; {
		page, next, copied := s.copyPage(cursor)
		var err error
		if copied {
			err = s.visitCopied(&page, visit)
		} else {
			next, err = s.visitServed(cursor, visit)
		}
		if err != nil || next == 0 {
			return err
		}
		cursor = next
	}
}

func (s *BatchState) copyPage(cursor uint64) (page tables.Page, next uint64, ok bool) {
	s.readMu.Lock()
	defer s.readMu.Unlock()
	t, err := s.table()
	if err != nil || t == nil {
		return page, 0, false
	}
	page, next, err = t.reader.CopyPage(cursor)
	return page, next, err == nil
}

func (s *BatchState) visitCopied(page *tables.Page, visit func(key, value []byte) error) (err error) {
	damage := page.Each(func(key, value []byte, plain bool) bool {
		if !plain {
			value, err = s.mustGet(key)
		}
		if err == nil {
			err = visit(key, value)
		}
		return err == nil
	})
	return errors.Join(err, damage)
}

func (s *BatchState) mustGet(key []byte) ([]byte, error) {
	value, found, err := s.Get(nil, key)
	if err == nil && !found {
		err = fmt.Errorf("%s: the key %.32x is listed, but has no value: %w", s.writer, key, stateapi.ErrCorrupt)
	}
	return value, err
}

// visitServed visits one page that the server sends.
func (s *BatchState) visitServed(cursor uint64, visit func(key, value []byte) error) (next uint64, err error) {
	s.writeMu.Lock()
	page, next, err := s.writer.iterate(cursor)
	s.writeMu.Unlock()
	if err != nil {
		return 0, err
	}
	for _, e := range page {
		if err := visit(e.Key, e.Value); err != nil {
			return 0, err
		}
	}
	return next, nil
}

// KeysFrom visits the keys of one segment, and returns the cursor for the next call, which is 0 at first and at the end. Commits may
// come between the calls, which visit at least the keys that exist throughout. ok is false while the table cannot be read directly.
func (s *BatchState) KeysFrom(cursor uint64, visit func(key []byte)) (next uint64, ok bool) {
	page, next, ok := s.copyPage(cursor)
	damage := page.Each(func(key, _ []byte, _ bool) bool {
		visit(key)
		return true
	})
	return next, ok && damage == nil
}
