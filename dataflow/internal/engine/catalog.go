// SPDX-License-Identifier: Apache-2.0

// This file lets an operator open from the catalog of its state, and read the other keys later.

package engine

import (
	"encoding/binary"
	"iter"

	"github.com/cespare/xxhash/v2"

	"github.com/gust-stream/gust/dataflow/internal/catalog"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/recovery"
)

var _ graph.CatalogedState = (*view)(nil)

// keyPager is a Store that can list its keys while they change.
type keyPager interface {
	KeysFrom(cursor uint64, visit func(key []byte)) (next uint64, ok bool)
}

// stamp names what a catalog describes. Rescaling and converting change the entries, but not the checkpoint.
func (t *task) stamp(txid []byte) []byte {
	stamp := binary.AppendUvarint(nil, uint64(t.index))
	stamp = binary.AppendUvarint(stamp, uint64(t.stage.Tasks))
	stamp = binary.BigEndian.AppendUint64(stamp, xxhash.Sum64String(t.stage.StateType))
	return append(stamp, txid...)
}

// List implements graph.CatalogedState.
func (v *view) List(listed func(key []byte) bool, visit func(key, head []byte, size int) error) (scanned bool, _ error) {
	t := v.task
	c := catalog.New(listed)
	v.catalog = c
	if t.hidden || t.found == (recovery.Report{}) {
		return true, nil
	}
	txid, _, err := t.store.Get(nil, []byte(keyTxID))
	if err != nil {
		return false, err
	}
	if valid, err := c.Load(t.store, t.stamp(txid), visit); valid || err != nil {
		return false, err
	}
	return true, v.Each(func(key, value []byte) error {
		c.Add(key, value)
		return visit(key, value, len(value))
	})
}

// ReadAhead implements graph.AheadReader.
func (v *view) ReadAhead(keys iter.Seq[[]byte]) error {
	if store, ok := v.task.store.(graph.AheadReader); ok {
		return store.ReadAhead(keys)
	}
	return nil
}

// KeysFrom implements graph.CatalogedState.
func (v *view) KeysFrom(cursor uint64, visit func(key []byte)) (next uint64, ok bool) {
	pager, ok := v.task.store.(keyPager)
	if !ok {
		return 0, false
	}
	return pager.KeysFrom(cursor, visit)
}
