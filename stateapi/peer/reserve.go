// SPDX-License-Identifier: Apache-2.0

// This file keeps a replica host working on a full disk, and signals that the disk is full.

package peer

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
)

// The reserve is a file that holds space for what a replica host must journal even on a full disk: that it has sealed replicas, and that it
// has deleted them.
const (
	reserveFile  = "reserve"
	reserveBytes = 1 << 20
	// reserveStep is how much of the reserved disk space is released at a time for a write that must succeed. It is small, since other
	// writers may take whatever is free.
	reserveStep = 32 << 10
)

// reserve sets reserveBytes of disk space aside in a file, so that the host can still seal and delete replicas on a full disk. If the disk
// has no space for that, the next call tries again.
func (k *ReplicaHost) reserve() {
	if f, err := os.OpenFile(filepath.Join(k.dir, reserveFile), os.O_CREATE|os.O_WRONLY, 0o600); err == nil {
		_ = platform.Allocate(f, reserveBytes)
		_ = f.Close()
	}
}

// withReserve runs a write that must succeed even on a full disk. As long as the write fails for lack of space, it shrinks the file that
// reserves space and tries again, until that file is empty.
func (k *ReplicaHost) withReserve(write func() error) error {
	path := filepath.Join(k.dir, reserveFile)
	for {
		err := write()
		if !noRoom(err) {
			return err
		}
		left, fault := os.Stat(path)
		if fault != nil || left.Size() == 0 || os.Truncate(path, max(left.Size()-reserveStep, 0)) != nil {
			return err
		}
	}
}

// applyWithReserve applies a request without a body like applyDurably, and releases space from the reserve file if the disk is full.
func (k *ReplicaHost) applyWithReserve(ctx context.Context, h head, also func()) (items []item, err error) {
	err = k.withReserve(func() (err error) {
		items, err = k.applyDurably(ctx, h, nil, also)
		return err
	})
	return items, err
}

func noRoom(err error) bool {
	return errors.Is(err, stateapi.ErrNoRoom) || platform.DiskFull(err)
}

// signalIfFull signals Crowded if err means that the disk is full. It returns err.
func (k *ReplicaHost) signalIfFull(err error) error {
	if noRoom(err) {
		select {
		case k.crowded <- struct{}{}:
		default:
		}
	}
	return err
}

// Crowded receives a value when a replica could not be written because the disk is full.
func (k *ReplicaHost) Crowded() <-chan struct{} { return k.crowded }
