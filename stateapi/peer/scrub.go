// SPDX-License-Identifier: Apache-2.0

// This file reads a keeper's copies through, so that damage is found while their owners can still send them again.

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

// Scrub reads all copies. Owners hear of damage with the next answer about its shard.
func (k *Keeper) Scrub(ctx context.Context) {
	for _, w := range k.held() {
		k.scrub(ctx, w.task, w.shard)
	}
}

// check answers kindCheck.
func (k *Keeper) check(ctx context.Context, h head) ([]item, error) {
	if err := h.check(); err != nil {
		return nil, err
	}
	for _, it := range h.Items {
		k.scrub(ctx, h.Task, it.Shard)
	}
	items, held, err := k.seal(ctx, h)
	for i := range items {
		items[i].Copy.Complete = held[i].Complete && !held[i].lacksPiece()
	}
	return items, err
}

// held lists all shards as they are now.
func (k *Keeper) held() (all []merging) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, t := range k.tasks {
		for i, s := range t.shards {
			all = append(all, merging{t.def, i, *s})
		}
	}
	return all
}

// scrub reads all that a successor would get of one shard.
func (k *Keeper) scrub(ctx context.Context, task stateapi.Definition, shard int) {
	k.using.RLock()
	defer func() {
		k.using.RUnlock()
		k.tidy() // what could not be removed meanwhile
	}()
	w := merging{task: task, shard: shard}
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
	for _, x := range w.held.aside() {
		if err == nil {
			_, err = k.readPart(x.part)
		}
	}
	if errors.Is(err, stateapi.ErrCorrupt) {
		k.log.Error("a copy is damaged, its owner has to send it again", zap.Any("state", task.Name), zap.Int("shard", shard), zap.Error(err))
		k.spoil(w)
	}
}

// readShard hands on the images of a shard's base, then the parts behind it. The caller holds using.
func (k *Keeper) readShard(ctx context.Context, s heldShard, image, part func([]byte) error) error {
	if s.Base != "" {
		f, err := os.Open(filepath.Join(k.dir, s.Base))
		if err == nil {
			err = errors.Join(eachImage(&io.LimitedReader{R: bufio.NewReader(f), N: s.BaseBytes}, image), f.Close())
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.Base, asDamage(err))
		}
	}
	for _, p := range s.Tail {
		body, err := k.readPart(p)
		if err == nil {
			err = errors.Join(part(body), ctx.Err())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// asDamage makes stateapi.ErrCorrupt of a file that is missing, too short or unreadable.
func asDamage(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, unix.EIO) {
		return fmt.Errorf("%w: %w", stateapi.ErrCorrupt, err)
	}
	return err
}

// spoil makes a copy that cannot be read incomplete: its owner sends it again with the next record.
func (k *Keeper) spoil(w merging) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if s := k.shard(w.task.Name, w.shard); s != nil && s.Base == w.held.Base && s.Stripe == w.held.Stripe {
		s.Complete = false
	}
}
