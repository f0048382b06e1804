// SPDX-License-Identifier: Apache-2.0

package client

// This file reads the server's shared memory directly.

import (
	"errors"
	"fmt"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	tables "github.com/gust-stream/gust/stateapi/table"
	"github.com/gust-stream/gust/stateapi/wire"
)

// table is a read-only mapping of the server's table for one state.
type table struct {
	view   *arena.View
	reader *tables.Reader
}

// mapTable maps the table that the answer to an open refers to. If the arena has been retired since, the server
// is restarting, and the error wraps ErrNotReady.
func mapTable(o *wire.Opened) (*table, error) {
	view, err := arena.Map(o.ArenaPath, o.ArenaID)
	if errors.Is(err, tables.ErrRetired) {
		err = errors.Join(err, stateapi.ErrNotReady)
	}
	if err != nil {
		return nil, fmt.Errorf("map %s: %w", o.ArenaPath, err)
	}
	reader, err := tables.NewReader(view, o.Descriptor, o.NamespaceID)
	if err != nil {
		return nil, errors.Join(err, view.Close())
	}
	return &table{view: view, reader: reader}, nil
}

// Get appends the committed value of key to dst.
func (t *table) Get(dst, key []byte) ([]byte, bool, error) {
	return t.reader.Get(dst, key)
}

// Applied returns the commit number up to which the table is complete, or 0 if the table has been retired.
func (t *table) Applied() uint64 {
	commit, err := t.reader.Applied()
	if err != nil {
		return 0
	}
	return commit
}

// Retired reports whether the state must be opened again.
func (t *table) Retired() bool {
	_, err := t.reader.Applied()
	return err != nil
}

// gone reports whether Get failed because the state must be opened again. After any other error, the caller
// asks the server for the key.
func (t *table) gone(err error) bool { return errors.Is(err, tables.ErrRetired) }

func (t *table) close() { _ = t.view.Close() }
