// SPDX-License-Identifier: Apache-2.0

// This file reads the record of a state's time to live for a rescale.

package statehost

import (
	"context"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi/segment"
)

func (h *Host) expiryRecord(ctx context.Context, scope relay.Scope, task relay.Task) ([]byte, error) {
	store, err := h.readyStore()
	if err != nil {
		return nil, err
	}
	page, _, err := store.Entries(ctx, scope.Name(task.Component, task.Index), segment.Hash([]byte(statettl.Key)), 1)
	for _, e := range page {
		if string(e.Key) == statettl.Key {
			return e.Value, nil
		}
	}
	return nil, err
}
