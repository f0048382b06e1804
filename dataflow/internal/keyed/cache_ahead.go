// SPDX-License-Identifier: Apache-2.0

package keyed

// This file announces a batch's keys to a store that may still be loading, where each would otherwise cost a round trip to a replica.

import (
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// readAhead announces the keys that the cache lacks. The filter is refilled only after a load, so a complete one means that none runs.
func (c *cache[K, S]) readAhead(keys []K, orders []uint32) error {
	if !c.refilling {
		return nil
	}
	state, ok := c.context.State().(graph.AheadReader)
	if !ok {
		return nil
	}
	err := state.ReadAhead(func(yield func([]byte) bool) {
		for i, key := range keys {
			if c.table.hasOrder(orders[i]) {
				continue
			}
			name, err := c.nameOf(key)
			if err != nil { // get reports it, with its record
				return
			}
			if !yield(name) {
				return
			}
		}
	})
	if err != nil {
		return fmt.Errorf("read the states of a batch's keys: %w", err)
	}
	return nil
}
