// SPDX-License-Identifier: Apache-2.0

// This file compacts a replica host's directory. It merges the parts in a replica's tail into a new base file, so that the journal can be
// truncated and a recovery has less to apply.
//
// The new file is synced before the journal entry that switches to it is written, and the old file is removed only after that entry is
// durable. A crash therefore leaves the replica with either its old base and tail, or its new base and tail.

package peer

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/internal/sys/room"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/journal"
	"github.com/gust-stream/gust/stateapi/table"
)

const (
	// A tail is merged when it exceeds both minTailBytes and a quarter of its base.
	minTailBytes = 1 << 20
	// idleTailRatio is the fraction of its base above which a tail is merged once no peer has made a request for idlePause. A shorter tail
	// makes a recovery faster.
	idleTailRatio = 1.0 / 64
	idlePause     = 2 * time.Second
	// scanPause is the minimum time between two scans for replicas to merge. Each scan visits all parts and blocks commits meanwhile.
	scanPause = 100 * time.Millisecond
	// mergePause is the wait after a merge has failed, for example because the disk is full.
	mergePause = 10 * time.Second
	// maxJournalBytes is how far the journal may grow past a part before that part is merged or moved, so that shards that rarely change do
	// not keep the journal from being truncated.
	maxJournalBytes = 256 << 20
	// idleJournalBytes replaces maxJournalBytes for the coded replicas of an idle host, whose parts are cheap to move.
	idleJournalBytes = 8 << 20
	// checkpointEvery is the number of journal bytes between two checkpoints.
	checkpointEvery = 32 << 20
	// scratchCapacity is the size of the address space that is reserved for the table in which one shard is merged.
	scratchCapacity = 64 << 30
	// syncBytes is how many bytes are written to a new base file between two syncs. More unsynced data would delay the journal's syncs.
	syncBytes = 8 << 20
	// scratchFactor estimates the memory for a merge, as a multiple of the replica's size. If the states cannot spare that much, the merge
	// works on disk.
	scratchFactor = 2
)

// Removed reports whether somebody has removed the journal of an open ReplicaHost.
func (k *ReplicaHost) Removed() bool { return k.journal.Removed() }

// Err returns the error that has made the journal unusable until the replicas are opened again, or nil.
func (k *ReplicaHost) Err() error { return k.journal.Err() }

// Run merges and indexes tails, writes checkpoints and removes obsolete files, until ctx ends.
func (k *ReplicaHost) Run(ctx context.Context, arenaDir string) error {
	var helpers sync.WaitGroup
	defer helpers.Wait()
	helpers.Go(func() { k.runIndexer(ctx) })
	helpers.Go(func() { k.retestJournal(ctx) })
	idle := time.NewTimer(idlePause)
	defer idle.Stop()
	var failed time.Time // when a merge last failed
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-k.dirty:
			idle.Reset(idlePause + idlePause/10)
		case <-idle.C:
		}
		k.removeObsolete()
		if time.Since(failed) >= mergePause && !k.mergeDue(ctx, arenaDir) {
			failed = time.Now()
		}
		k.carryForward(ctx)
		var err error
		if k.deleted.Swap(false) {
			k.removeObsolete()
			err = k.withReserve(func() error { return k.saveCheckpoint(ctx) })
		} else if k.isCheckpointDue() {
			err = k.saveCheckpoint(ctx)
		}
		if err != nil {
			k.log.Warn("cannot write the checkpoint of the replica store, so its journal keeps growing", zap.Error(err))
		}
		_ = clock.Wait(ctx, scanPause) // The error is ignored, because the loop's next select notices the end of ctx.
	}
}

// isCheckpointDue reports whether the journal has grown enough since the last checkpoint, or whether an idle host can free one of its files.
func (k *ReplicaHost) isCheckpointDue() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.journal.End()-k.saved > checkpointEvery {
		return true
	}
	return k.isIdle() && k.oldestNeeded() > k.journal.Start()+journal.DefaultFileSize
}

// isIdle reports whether no peer has made a request for idlePause. The caller holds mu.
func (k *ReplicaHost) isIdle() bool { return time.Since(k.lastRequest) > idlePause }

// mergeDue merges all tails that are too long, and a few tails if the host has too many parts. It returns false if a merge has failed.
func (k *ReplicaHost) mergeDue(ctx context.Context, arenaDir string) bool {
	for ctx.Err() == nil {
		w, ok := k.nextMerge()
		if !ok {
			return k.mergeCrowded(ctx, arenaDir)
		}
		if !k.mergeOrReport(ctx, w, arenaDir) {
			return false
		}
	}
	return true
}

// mergeOrReport merges a replica, and returns false if that has failed.
func (k *ReplicaHost) mergeOrReport(ctx context.Context, w shardView, arenaDir string) bool {
	err := k.signalIfFull(k.merge(ctx, w, arenaDir))
	if err != nil && ctx.Err() == nil {
		k.log.Error("cannot compact a replica", zap.Any("state", w.task.Name), zap.Int("shard", w.shard), zap.Error(err))
	}
	if errors.Is(err, stateapi.ErrCorrupt) {
		k.markIncomplete(w)
	}
	return err == nil
}

// shardView is a replica's metadata as it was at one moment, for use outside mu.
type shardView struct {
	task  stateapi.Definition
	shard int
	held  hostedShard
}

// nextMerge returns a replica whose tail is too long, or whose oldest part keeps the journal from being truncated. While this host sends
// replicas to a recovery, a long tail alone is no reason for a merge.
func (k *ReplicaHost) nextMerge() (shardView, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	recovering := k.fetches.Load() > 0
	end := k.journal.End()
	idle := k.isIdle()
	for _, t := range k.tasks {
		for i, s := range t.shards {
			maxTail := max(minTailBytes, s.BaseBytes/4)
			if idle {
				maxTail = int64(idleTailRatio * float64(s.BaseBytes))
			}
			maxPinned := uint64(maxJournalBytes)
			if idle && s.Stripe.Coded() {
				maxPinned = idleJournalBytes
			}
			first := s.spilled()
			holdsUp := first < len(s.Tail) && end-s.Tail[first].Position > maxPinned
			if s.Complete && (holdsUp || !recovering && !s.Stripe.Coded() && s.tailBytes() > maxTail) {
				return shardView{t.def, i, *s}, true
			}
		}
	}
	return shardView{}, false
}

// carryForward appends old undecided parts to the journal again, so that they do not keep it from being truncated.
func (k *ReplicaHost) carryForward(ctx context.Context) {
	type old struct {
		task  stateapi.Definition
		shard int
		undecidedPart
	}
	var all []old
	k.mu.Lock()
	end := k.journal.End()
	for _, t := range k.tasks {
		for i, s := range t.shards {
			for _, x := range s.undecided() {
				if end-x.part.Position > maxJournalBytes {
					all = append(all, old{t.def, i, x})
				}
			}
		}
	}
	k.mu.Unlock()
	for _, w := range all {
		k.filesMu.RLock()
		body, err := k.readPart(w.part)
		k.filesMu.RUnlock()
		if err == nil {
			h := head{Kind: kindCarry, Task: w.task, Record: w.record, Items: []item{{Shard: w.shard, Size: len(body)}}}
			_, err = k.applyDurably(ctx, h, body, nil)
		}
		if err != nil && ctx.Err() == nil {
			k.log.Error("cannot move a replica's uncommitted batch to the end of the journal",
				zap.Any("state", w.task.Name), zap.Int("shard", w.shard), zap.Error(err))
		}
	}
}

// merge combines a replica's base and tail into a new base file. A piece cannot be merged, so the tail of a coded replica is spilled to a
// file instead.
func (k *ReplicaHost) merge(ctx context.Context, w shardView, arenaDir string) error {
	if w.held.Stripe.Coded() {
		return k.spill(ctx, w)
	}
	name, size, err := k.mergeWhereItFits(ctx, w, arenaDir)
	if err != nil {
		return err
	}
	it := item{Shard: w.shard, Bytes: size, Parts: len(w.held.Tail)}
	h := head{Kind: kindCompact, Task: w.task, Base: name, Old: w.held.Base, Items: []item{it}}
	_, err = k.applyDurably(ctx, h, nil, nil)
	k.removeIfUnused(h)
	return err
}

// mergeWhereItFits merges a replica, and returns the name and size of the new base file. It puts the scratch table in arenaDir if the
// states there can spare the memory, and otherwise on the replicas' own disk. An error for lack of room therefore always means that the
// disk is full.
func (k *ReplicaHost) mergeWhereItFits(ctx context.Context, w shardView, arenaDir string) (name string, size int64, err error) {
	needed := uint64(scratchFactor * (w.held.BaseBytes + w.held.tailBytes()))
	if space, err := room.Of(arenaDir); err == nil && space.Fits(needed) {
		name, size, err = k.mergeFiles(ctx, w, arenaDir)
		if !noRoom(err) {
			return name, size, err
		}
	}
	return k.mergeFiles(ctx, w, k.dir)
}

// removeScratch removes the scratch tables that a crash has left on the disk.
func (k *ReplicaHost) removeScratch() error {
	entries, err := os.ReadDir(k.dir)
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), "arena-") {
			err = errors.Join(err, os.Remove(filepath.Join(k.dir, entry.Name())))
		}
	}
	return err
}

// mergeFiles applies the tail to the base in a scratch table, and writes the result to a new file.
func (k *ReplicaHost) mergeFiles(ctx context.Context, w shardView, arenaDir string) (name string, size int64, err error) {
	k.filesMu.RLock()
	defer k.filesMu.RUnlock()
	a, err := arena.Create(arenaDir, scratchCapacity)
	if err != nil {
		return "", 0, err
	}
	defer func() { err = errors.Join(err, a.Retire(), a.Close()) }()
	t, err := table.New(a, 1, int(w.task.Shards), &k.Table)
	if err != nil {
		return "", 0, err
	}
	wait := k.yieldToRecoveries(ctx, mergeYieldFor)
	image := func(image []byte) error { return errors.Join(wait(), installShard(t, w.shard, image)) }
	part := func(body []byte) error { return errors.Join(wait(), applyPart(t, w.shard, body)) }
	if err := k.readShard(ctx, w.held, image, part); err != nil {
		return "", 0, err
	}
	return k.writeBase(t, wait)
}

// writeBase writes all images of a table into a new base file, and calls wait after each.
func (k *ReplicaHost) writeBase(t *table.Table, wait func() error) (name string, size int64, err error) {
	f, err := k.newBase()
	if err != nil {
		return "", 0, err
	}
	name = filepath.Base(f.Name())
	out := bufio.NewWriter(f)
	var image table.Image
	var synced int64
	for there, hash := false, uint64(0); err == nil; hash = image.Next {
		image, there, err = t.Image(image.Bytes[:0], hash)
		if there && err == nil {
			// The image is checked fully here, because a primary that recovers from this file verifies only the checksums.
			_, err = table.CheckImage(image.Bytes)
		}
		if there && err == nil {
			size += writeImage(out, image.Bytes)
			err = wait()
		}
		if err == nil && size-synced >= syncBytes {
			synced = size
			err = errors.Join(out.Flush(), platform.SyncData(f))
		}
		if image.Next == 0 {
			break
		}
	}
	if err = errors.Join(err, out.Flush(), f.Sync(), f.Close(), regularfile.SyncDir(k.dir)); err != nil {
		k.scheduleRemoval(name)
		return "", 0, err
	}
	return name, size, nil
}

// writeImage writes an image in the format of base files and frames, a u64 length and the bytes, and returns how many bytes it wrote. An
// error is reported by w's Flush.
func writeImage(w *bufio.Writer, image []byte) int64 {
	length, _ := w.Write(binary.LittleEndian.AppendUint64(nil, uint64(len(image))))
	n, _ := w.Write(image)
	return int64(length + n)
}

func appendImage(dst, image []byte) []byte {
	return append(binary.LittleEndian.AppendUint64(dst, uint64(len(image))), image...)
}

// eachImage reads images that writeImage wrote, up to the end of r, and calls do for each. do must not keep an image, because its buffer is
// reused.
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

// clearPart is the single byte of a part that removes all keys. No real batch is one byte long.
const clearPart = 0xff

func isClear(body []byte) bool { return len(body) == 1 && body[0] == clearPart }

// shardRange returns the range of key hashes that belongs to a shard: the hashes whose first depth bits equal the first depth bits of
// prefix.
func shardRange(shard, shards int) (prefix uint64, depth uint8) {
	depth = uint8(bits.TrailingZeros(uint(shards)))
	return uint64(shard) << (63 - depth) << 1, depth
}

// installShard copies a shard's keys from an image into a table.
func installShard(t *table.Table, shard int, image []byte) error {
	prefix, depth := shardRange(shard, t.Shards())
	// The image gets only a quick check here, because writeBase fully checks the images that result from the merge.
	valid, err := table.ValidateOwn(image)
	if err != nil {
		return err
	}
	return t.InstallValid(valid, prefix, depth)
}

// applyPart applies one shard's part of a batch to a table.
func applyPart(t *table.Table, shard int, body []byte) error {
	if isClear(body) {
		prefix, depth := shardRange(shard, t.Shards())
		return t.Clear(prefix, depth)
	}
	return t.Apply(body, 0)
}
