// SPDX-License-Identifier: Apache-2.0

// This file verifies a replica host's replicas, so that damage is found while their primaries can still send them again.

package peer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// Scrub reads and verifies all replicas. A primary learns of damage from the next answer about that shard.
func (k *ReplicaHost) Scrub(ctx context.Context) {
	for _, w := range k.allShards() {
		k.scrub(ctx, w.task, w.shard)
	}
}

// check answers kindCheck: it verifies and seals the requested replicas, and reports each damaged replica as not Complete. It goes on if
// the new primary disconnects, because serveConn waits for its requests and does not cancel them.
func (k *ReplicaHost) check(ctx context.Context, h head) ([]item, error) {
	if err := h.check(); err != nil {
		return nil, err
	}
	for _, it := range h.Items {
		k.scrub(ctx, h.Task, it.Shard)
	}
	items, held, err := k.seal(ctx, h)
	for i := range items {
		items[i].Replica.Complete = held[i].Complete && !held[i].lacksPiece()
	}
	return items, err
}

// allShards returns the current metadata of all replicas.
func (k *ReplicaHost) allShards() (all []shardView) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, t := range k.tasks {
		for i, s := range t.shards {
			all = append(all, shardView{t.def, i, *s})
		}
	}
	return all
}

// scrub verifies everything that a recovery would read of one replica.
func (k *ReplicaHost) scrub(ctx context.Context, task stateapi.Definition, shard int) {
	k.filesMu.RLock()
	defer func() {
		k.filesMu.RUnlock()
		k.wakeCompactor() // Obsolete files could not be removed while the replica was read, so remove them now.
	}()
	w := shardView{task: task, shard: shard}
	k.mu.Lock()
	if s := k.shard(task.Name, shard); s != nil && s.Complete && ctx.Err() == nil {
		w.held = *s
	}
	k.mu.Unlock()
	if p, ok := w.held.Piece(w.held.Stripe.ID); ok {
		for row := range rowsOf(p.Stripe) {
			if _, err := k.readBlock(task.Name, shard, p, row); err != nil {
				break
			}
		}
	}
	err := k.readShard(ctx, w.held, func(image []byte) error {
		_, err := table.CheckImage(image)
		return err
	}, func([]byte) error { return nil })
	for _, x := range w.held.undecided() {
		if err == nil {
			_, err = k.readPart(x.part)
		}
	}
	if errors.Is(err, stateapi.ErrCorrupt) {
		k.log.Error("a replica is damaged; its primary has to send it again",
			zap.Any("state", task.Name), zap.Int("shard", shard), zap.Error(err))
		k.markIncomplete(w)
	}
}

// readShard calls image for each image of a replica's base, and then part for the parts of its tail. The caller holds filesMu.
func (k *ReplicaHost) readShard(ctx context.Context, s hostedShard, image, part func([]byte) error) error {
	if s.Base != "" {
		f, err := os.Open(filepath.Join(k.dir, s.Base))
		if err == nil {
			err = errors.Join(eachImage(&io.LimitedReader{R: bufio.NewReader(f), N: s.BaseBytes}, image), f.Close())
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.Base, asDamage(err))
		}
	}
	return k.readTail(s.Tail, func(body []byte) error { return errors.Join(part(body), ctx.Err()) })
}

// asDamage turns the error for a missing, truncated or unreadable file into stateapi.ErrCorrupt.
func asDamage(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, unix.EIO) {
		return fmt.Errorf("%w: %w", stateapi.ErrCorrupt, err)
	}
	return err
}

// markIncomplete marks an unreadable replica as incomplete, unless its snapshot has been replaced meanwhile. The replica then answers the
// next change with Gap, and its primary sends it again.
func (k *ReplicaHost) markIncomplete(w shardView) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if s := k.shard(w.task.Name, w.shard); s != nil && s.Base == w.held.Base && s.Stripe == w.held.Stripe {
		s.Complete = false
	}
}
