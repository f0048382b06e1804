// SPDX-License-Identifier: Apache-2.0

// This file reads the replica-set records. Only Nimbus writes them, in update.go.

package statestore

import (
	"context"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// Record is a task's replica-set record, with the version of the znode from which it was read.
type Record struct {
	replica.Word       // the former name of SetRecord, because this field's name is released
	changes      int32 // as in znode.ReadJSON; Apply makes its write conditional on it
}

// SetRecord returns the replica-set record itself.
func (r Record) SetRecord() replica.SetRecord { return r.Word }

// Record returns a task's current replica-set record. It syncs first, so it also sees what was just written through another server of an
// ensemble. If the task has no record, the epoch is 0 and the result lists the histories that a removal has discarded.
func (s *Store) Record(ctx context.Context, name stateapi.Name) (Record, error) {
	node, err := znode.Child(recordsDir, name.Key())
	if err != nil {
		return Record{}, err
	}
	if err := s.sync(ctx, node); err != nil {
		return Record{}, err
	}
	record, changes, err := znode.ReadJSON[replica.SetRecord](ctx, s.nodes, node)
	if err == nil && changes == 0 {
		var removal Removal
		removal, _, err = znode.ReadJSON[Removal](ctx, s.nodes, removalsDir+"/"+name.Key())
		record = removal.SetRecord()
	}
	return Record{record, changes}, err
}

// Records returns all replica-set records, and the highest epoch that any removed state has had. It logs and skips a record that cannot be
// decoded.
func (s *Store) Records(ctx context.Context) (records []Record, after uint64, err error) {
	err = znode.EachJSON(ctx, s.nodes, recordsDir, func(_ string, record replica.SetRecord, changes int32) {
		records = append(records, Record{record, changes})
	})
	if err == nil {
		after, _, err = znode.ReadJSON[uint64](ctx, s.nodes, removedEpochNode)
	}
	return records, after, err
}
