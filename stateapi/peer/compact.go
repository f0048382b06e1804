// SPDX-License-Identifier: Apache-2.0

// This file tidies up a keeper's folder: parts of batches are merged into new base files, so that the journal can be cut.

package peer

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/internal/regular"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/table"
)

const (
	// tailLeast is how many bytes of parts a shard may have behind its base in any case; else it is a quarter of the base.
	tailLeast = 1 << 20
	// spareTail is the part of its base that a shard may have behind it when the machine has nothing else to do: the less there is, the sooner the
	// shard is elsewhere. idlePause is how long nobody must have wanted anything.
	spareTail = 1.0 / 64
	idlePause = 2 * time.Second
	// lookPause is the least time between two looks for work: each goes through all parts, with commits held up.
	lookPause = 100 * time.Millisecond
	// mergePause is the wait after a shard could not be merged, such as for want of room.
	mergePause = 10 * time.Second
	// journalMost is how much of the journal is kept before shards that rarely change are merged too.
	journalMost = 256 << 20
	// checkpointEvery is after how many bytes of journal the copies are written down.
	checkpointEvery = 32 << 20
	// scratchCapacity is the address space in which one shard is merged.
	scratchCapacity = 64 << 30
)

// Removed reports whether somebody has removed the journal of an open Keeper.
func (k *Keeper) Removed() bool { return k.journal.Removed() }

// Run tidies up whenever there is something to tidy up, until ctx ends.
func (k *Keeper) Run(ctx context.Context, arenaDir string) error {
	idle := time.NewTimer(idlePause)
	defer idle.Stop()
	var failed time.Time // when a shard could not be merged last
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-k.dirty:
			idle.Reset(idlePause + idlePause/10)
		case <-idle.C:
		}
		k.removeUnnamed()
		for {
			w, ok := k.nextMerge()
			if !ok || ctx.Err() != nil || time.Since(failed) < mergePause {
				break
			}
			if err := k.noted(k.merge(ctx, w, arenaDir)); err != nil {
				failed = time.Now()
				if ctx.Err() == nil {
					k.log.Error("a copy cannot be merged", zap.Any("state", w.task.Name), zap.Int("shard", w.shard), zap.Error(err))
				}
				if errors.Is(err, stateapi.ErrCorrupt) {
					k.spoil(w)
				}
				break
			}
		}
		k.carry(ctx)
		k.mu.Lock()
		due := k.journal.End()-k.saved > checkpointEvery
		k.mu.Unlock()
		var err error
		if k.forgot.Swap(false) {
			k.removeUnnamed()
			err = k.draw(func() error { return k.saveCheckpoint(ctx) })
		} else if due {
			err = k.saveCheckpoint(ctx)
		}
		if err != nil {
			k.log.Warn("copies are not written down, their journal grows", zap.Error(err))
		}
		_ = clock.Wait(ctx, lookPause) // the end of ctx is seen above
	}
}

// merging is a shard to be merged, as it was when it was chosen.
type merging struct {
	task  stateapi.Definition
	shard int
	held  heldShard
}

// nextMerge finds a shard with too many bytes behind its base, or one that holds up the end of the journal.
func (k *Keeper) nextMerge() (merging, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	end, idle := k.journal.End(), time.Since(k.asked) > idlePause
	for _, t := range k.tasks {
		for i, s := range t.shards {
			most := max(tailLeast, s.BaseBytes/4)
			if idle {
				most = int64(spareTail * float64(s.BaseBytes))
			}
			first := s.spilled()
			holdsUp := first < len(s.Tail) && end-s.Tail[first].Position > journalMost
			if s.Complete && (holdsUp || !s.Stripe.Coded() && s.tailBytes() > most) {
				return merging{t.def, i, *s}, true
			}
		}
	}
	return merging{}, false
}

// carry writes parts that do not count yet, and hold up the end of the journal, into it again.
func (k *Keeper) carry(ctx context.Context) {
	type old struct {
		task  stateapi.Definition
		shard int
		held
	}
	var all []old
	k.mu.Lock()
	end := k.journal.End()
	for _, t := range k.tasks {
		for i, s := range t.shards {
			for _, x := range s.aside() {
				if end-x.part.Position > journalMost {
					all = append(all, old{t.def, i, x})
				}
			}
		}
	}
	k.mu.Unlock()
	for _, w := range all {
		k.using.RLock()
		body, err := k.readPart(w.part)
		k.using.RUnlock()
		if err == nil {
			_, err = k.durable(ctx, head{Kind: kindCarry, Task: w.task, Record: w.record, Items: []item{{Shard: w.shard, Size: len(body)}}}, body, nil)
		}
		if err != nil && ctx.Err() == nil {
			k.log.Error("a pending part of a copy cannot be kept", zap.Any("state", w.task.Name), zap.Int("shard", w.shard), zap.Error(err))
		}
	}
}

// merge makes a new base file of a shard's base and the parts behind it.
func (k *Keeper) merge(ctx context.Context, w merging, arenaDir string) error {
	if w.held.Stripe.Coded() {
		return k.spill(ctx, w)
	}
	name, size, err := k.mergeFiles(ctx, w, arenaDir)
	if err != nil {
		return err
	}
	h := head{Kind: kindCompact, Task: w.task, Base: name, Old: w.held.Base, Items: []item{{Shard: w.shard, Bytes: size, Parts: len(w.held.Tail)}}}
	_, err = k.durable(ctx, h, nil, nil)
	k.unnameUntaken(h)
	return err
}

// mergeFiles writes the new file. An empty name stands for no key.
func (k *Keeper) mergeFiles(ctx context.Context, w merging, arenaDir string) (name string, size int64, err error) {
	k.using.RLock()
	defer k.using.RUnlock()
	a, err := arena.Create(arenaDir, scratchCapacity)
	if err != nil {
		return "", 0, err
	}
	defer func() { err = errors.Join(err, a.Retire(), a.Close()) }()
	t, err := table.New(a, 1, int(w.task.Shards), &k.Table)
	if err != nil {
		return "", 0, err
	}
	image := func(image []byte) error { return installShard(t, w.shard, image) }
	if err := k.readShard(ctx, w.held, image, func(body []byte) error { return applyPart(t, w.shard, body) }); err != nil {
		return "", 0, err
	}
	return k.writeBase(t)
}

// writeBase writes all images of a table into a new base file.
func (k *Keeper) writeBase(t *table.Table) (name string, size int64, err error) {
	f, err := k.newBase()
	if err != nil {
		return "", 0, err
	}
	name = filepath.Base(f.Name())
	out := bufio.NewWriterSize(f, chunk)
	var image table.Image
	for there, hash := false, uint64(0); err == nil; hash = image.Next {
		if image, there, err = t.Image(image.Bytes[:0], hash); there && err == nil {
			size += writeImage(out, image.Bytes)
		}
		if image.Next == 0 {
			break
		}
	}
	if err = errors.Join(err, out.Flush(), f.Sync(), f.Close(), regular.SyncDir(k.dir)); err != nil {
		k.unname(name)
		return "", 0, err
	}
	return name, size, nil
}

// writeImage writes an image as base files and frames have it: u64 length, bytes. Errors are the writer's to remember.
func writeImage(w *bufio.Writer, image []byte) int64 {
	n, _ := w.Write(appendImage(nil, image))
	return int64(n)
}

func appendImage(dst, image []byte) []byte {
	return append(binary.LittleEndian.AppendUint64(dst, uint64(len(image))), image...)
}

// eachImage reads what writeImage wrote, which must fill r. The image is overwritten by the next.
func eachImage(r *io.LimitedReader, do func(image []byte) error) error {
	var length [8]byte
	var image []byte
	for r.N > 0 {
		if _, err := io.ReadFull(r, length[:]); err != nil {
			return fmt.Errorf("images: %w", err)
		}
		n := binary.LittleEndian.Uint64(length[:])
		if n > uint64(r.N) {
			return fmt.Errorf("an image of %d bytes: %w", n, stateapi.ErrCorrupt)
		}
		image = append(image[:0], make([]byte, n)...)
		if _, err := io.ReadFull(r, image); err != nil {
			return fmt.Errorf("images: %w", err)
		}
		if err := do(image); err != nil {
			return err
		}
	}
	return nil
}

// clearPart is the part that stands for the removal of all keys: no batch is one byte long.
const clearPart = 0xff

func isClear(body []byte) bool { return len(body) == 1 && body[0] == clearPart }

// shardRange is the hash range of a shard of a table.
func shardRange(shard, shards int) (prefix uint64, depth uint8) {
	depth = uint8(bits.TrailingZeros(uint(shards)))
	return uint64(shard) << (63 - depth) << 1, depth
}

// installShard takes a shard's keys out of an image.
func installShard(t *table.Table, shard int, image []byte) error {
	prefix, depth := shardRange(shard, t.Shards())
	return t.InstallIn(image, prefix, depth)
}

// applyPart does what a part says.
func applyPart(t *table.Table, shard int, body []byte) error {
	if isClear(body) {
		prefix, depth := shardRange(shard, t.Shards())
		return t.Clear(prefix, depth)
	}
	return t.Apply(body, 0)
}
