// SPDX-License-Identifier: Apache-2.0

// This file defines the store's journal records.

package shard

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gust-stream/gust/stateapi"
)

// Kind says what a change does. The exported kinds are the changes that a client can make. The values are
// stored in the journal.
type Kind uint8

// The kinds of changes.
const (
	KindPrepare  Kind = iota + 1 // stores the batch under a txid without applying it
	KindCommit                   // applies the prepared batch
	KindRollback                 // drops the prepared batch
	KindWrite                    // applies the batch and leaves a prepared one as it is
	KindDrop                     // removes all keys and the prepared batch

	kindOpen   // begins a session; the first one creates the namespace
	kindRemove // removes the namespace
)

// record is the JSON header of a journal record. The batch follows it.
type record struct {
	Kind    Kind
	ID      uint64               // of the namespace
	Def     *stateapi.Definition `json:",omitempty"` // kindOpen
	Session uint64               `json:",omitempty"` // kindOpen
	TxID    int64                `json:",omitempty"`
	Time    time.Time            `json:",omitzero"`  // kindOpen
	Note    []byte               `json:",omitempty"` // returned by Replicator.Begin
	Mark    []byte               `json:",omitempty"` // kindOpen, if it renames a staged state
	// Adopted is set on a kindOpen that must not create the namespace, because the journal lacks its earlier keys.
	Adopted bool `json:",omitempty"`
}

// encode returns the parts of the journal record: the header's length as a u32, the header, and the batch.
func (r record) encode(batch []byte) ([][]byte, error) {
	encoded, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("encode a record: %w", err)
	}
	return [][]byte{binary.LittleEndian.AppendUint32(nil, uint32(len(encoded))), encoded, batch}, nil
}

func decode(body []byte) (r record, batch []byte, err error) {
	if len(body) < 4 {
		return r, nil, fmt.Errorf("record of %d bytes: %w", len(body), stateapi.ErrCorrupt)
	}
	n := uint64(binary.LittleEndian.Uint32(body))
	if n > uint64(len(body)-4) {
		return r, nil, fmt.Errorf("record with a head of %d bytes: %w", n, stateapi.ErrCorrupt)
	}
	if err := json.Unmarshal(body[4:4+n], &r); err != nil {
		return r, nil, fmt.Errorf("head of a record: %w: %w", stateapi.ErrCorrupt, err)
	}
	return r, body[4+n:], nil
}
