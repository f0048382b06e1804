// SPDX-License-Identifier: Apache-2.0

// This file opens a state that a load has staged on this machine.

package peer

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// activate gives the staged state that a record names its real name, unless that has been done.
func (t *task) activate(ctx context.Context, c replica.Config) error {
	if c.Load == "" {
		return nil
	}
	err := t.peers.Store.Activate(ctx, c.Load, t.def, func(f shard.Finish) ([]byte, error) {
		return json.Marshal(loadedMark(c.Begun, int(t.def.Shards), f))
	})
	if err != nil {
		return fmt.Errorf("open an imported state: %w", err)
	}
	return nil
}

// loadedMark describes a loaded state as if its keys were the first change of its history, and its prepared batch the second. Replicas
// thus receive the transaction ids with their snapshots, and a recovery keeps them.
func loadedMark(epoch uint64, shards int, f shard.Finish) progressMark {
	first := replica.FirstNumber(epoch) + 1
	at := replica.Position{Last: first, Written: first}
	if f.HasCommitted {
		at.Committed, at.CommittedTx = first, f.CommittedTx
	}
	if f.Prepared {
		at.Advance(replica.Record{Number: first + 1, Kind: replica.Prepare, TxID: f.TxID, Shards: ^uint64(0) >> (64 - shards)})
	}
	return progressMark{Number: at.Last, Epoch: epoch, At: slices.Repeat([]replica.Position{at}, shards)}
}
