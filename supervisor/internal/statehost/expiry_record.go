// SPDX-License-Identifier: Apache-2.0

// This file reads the record of a state's time to live for a rescale.

package statehost

import (
	"context"

	"github.com/gust-stream/gust/internal/expiry"
	"github.com/gust-stream/gust/internal/statecall"
	"github.com/gust-stream/gust/stateapi/segment"
)

func (h *Host) expiryRecord(ctx context.Context, scope statecall.Scope, task statecall.Task) ([]byte, error) {
	store, err := h.readyStore()
	if err != nil {
		return nil, err
	}
	page, _, err := store.Entries(ctx, scope.Name(task.Component, task.Index), segment.Hash([]byte(expiry.Key)), 1)
	for _, e := range page {
		if string(e.Key) == expiry.Key {
			return e.Value, nil
		}
	}
	return nil, err
}
