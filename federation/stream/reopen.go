// SPDX-License-Identifier: Apache-2.0

// This file opens a stream again after a failed sync, because its journal takes no rows until then.

package stream

import (
	"context"
	"errors"
	"path/filepath"

	"go.uber.org/zap"
)

// reopenBroken opens the streams again whose journals have failed.
func (h *Hub) reopenBroken(ctx context.Context) {
	for _, o := range h.all() {
		if o.fault != nil || o.rowLog.journal.Err() == nil {
			continue
		}
		if err := h.reopen(ctx, o); err != nil && ctx.Err() == nil {
			h.log.Error("stream takes no rows after a failed sync; retrying", zap.String("stream", o.name), zap.Error(err))
		}
	}
}

// reopen replaces a stream with a new opening of its files. After an error, the broken one stays in place.
func (h *Hub) reopen(ctx context.Context, broken *ownedStream) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	name := filepath.Base(broken.dir)
	if h.streams[name] != broken {
		return nil // It has been removed.
	}
	if err := broken.closeIfWritable(ctx); err != nil {
		return err
	}
	next := h.open(ctx, broken.dir)
	if next.fault != nil {
		return next.fault
	}
	broken.mu.Lock()
	next.terms.Grants = broken.terms.Grants // A revocation since the stream was closed is only in memory.
	next.dirty = broken.dirty
	broken.mu.Unlock()
	h.streams[name] = next
	// The earlier mirrors get no further rows, so the ledger must cease to name them before a publisher finds the stream.
	if err := h.writeLedger(ctx); err != nil {
		h.streams[name] = broken
		return errors.Join(err, next.close(ctx))
	}
	h.log.Warn("opened a stream again after a failed sync", zap.String("stream", next.name), zap.Error(broken.rowLog.journal.Err()))
	return nil
}

// closeIfWritable saves the metadata, and closes the stream if that succeeds. While the disk fails, subscribers thus go on reading.
func (o *ownedStream) closeIfWritable(ctx context.Context) error {
	o.mu.Lock()
	err := o.store(o.terms.Grants, o.terms.Subscribers)
	o.closed = o.closed || err == nil
	o.mu.Unlock()
	switch {
	case errors.Is(err, errClosed):
		return nil
	case err != nil:
		return err
	}
	_ = o.rowLog.close(ctx) // It repeats the error of the sync.
	return nil
}
