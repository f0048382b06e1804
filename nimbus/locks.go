// SPDX-License-Identifier: Apache-2.0

// The locks that keep two Nimbuses from using one directory.

package nimbus

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/dirlock"
)

// runLocked calls run once no other Nimbus uses the local directory or the blob store.
func (n *Nimbus) runLocked(ctx context.Context) error {
	dir := filepath.Join(n.cfg.LocalDir, "nimbus")
	if n.guard.Secured() || n.cfg.Conf.Bool(config.SupervisorRunWorkerAsUser, false) {
		closeToOthers(n.log, dir, n.blobs.Dir())
	}
	return n.holding(ctx, dir, config.StormLocalDir, func() error {
		if n.cfg.Conf.String(config.BlobstoreDir, "") == "" {
			return n.run(ctx)
		}
		return n.holding(ctx, n.blobs.Dir()+".lock", config.BlobstoreDir, func() error { return n.run(ctx) })
	})
}

// holding calls do with the lock of a directory. key is the conf key that has led to that directory.
func (n *Nimbus) holding(ctx context.Context, dir, key string, do func() error) error {
	held, err := dirlock.Take(ctx, dir, func(busy *dirlock.BusyError) {
		n.log.Warn("another nimbus uses the same "+key+"; waiting for it to exit", zap.String("dir", busy.Dir), zap.Int("pid", busy.PID))
	})
	if err != nil {
		return errors.Join(fmt.Errorf("nimbus: %w", err), n.closePorts())
	}
	err = do()
	return errors.Join(err, held.Release())
}
