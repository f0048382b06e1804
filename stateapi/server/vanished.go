// SPDX-License-Identifier: Apache-2.0

// This file detects the deletion of a running server's files.

package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/gust-stream/gust/internal/sys/clock"
)

// ErrVanished ends a Machine's Run when its socket, its memory or its directory on the disk was removed; systemd's RemoveIPC removes the
// first two at a logout. The next Run rebuilds the memory from the disk. A removed directory is written again from memory before Run returns.
var ErrVanished = errors.New("removed while the server ran")

// watchFiles returns ErrVanished when files are gone, and nil when ctx ends.
func (m *Machine) watchFiles(ctx context.Context) error {
	for clock.Wait(ctx, watchEvery) == nil {
		path := m.store.Removed()
		if _, err := os.Lstat(m.cfg.Socket); path == "" && errors.Is(err, fs.ErrNotExist) {
			path = m.cfg.Socket
		}
		if path != "" {
			return fmt.Errorf("%s was %w", path, ErrVanished)
		}
	}
	return nil
}
