// SPDX-License-Identifier: Apache-2.0

// This file re-routes the tuples that were buffered under an earlier placement.
//
// Buffers are stored in one directory for each version of the routes. When a Border starts, it moves the tuples in the
// buffers of other versions into its own channels, one of which may lead to this site. Their spouts have already seen the
// acks, so a tuple must be on disk in at least one buffer until it is processed. The steps therefore have this order:
//
//  1. A run of old batches is appended to the new buffers, which are then synced. After a crash here, the old buffer still
//     has the run, and the next start re-routes it again, which may duplicate tuples.
//  2. The run is released in the old buffer, which frees its disk space.
//  3. The empty buffer is renamed to trashDir and deleted. After a crash here, the next start deletes trashDir.
//
// The ports open only afterwards, so new tuples stay behind the old ones. full.go handles a disk that is too full for step
// 1.

package border

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi/journal"
)

// resume reopens the buffers of the current placement, and re-routes the buffers of earlier placements.
func (b *Border) resume(ctx context.Context) error {
	if err := errors.Join(os.MkdirAll(b.cfg.Dir, 0o700), os.RemoveAll(filepath.Join(b.cfg.Dir, trashDir))); noRoom(err) {
		// The disk is too full to create the directory, so there are no buffers to resume.
		return nil
	} else if err != nil {
		return err
	}
	return fs.WalkDir(os.DirFS(b.cfg.Dir), ".", func(path string, entry fs.DirEntry, err error) error {
		version, dir := filepath.Dir(path), filepath.Join(b.cfg.Dir, path)
		if err != nil || version == "." || !entry.IsDir() {
			return err
		}
		var ch channel
		if version != b.version {
			err = b.rerouteBuffer(ctx, dir, nil)
		} else if _, err = fmt.Sscanf(entry.Name(), channelDirFormat, &ch.Bolt, &ch.Shed, &ch.site); err == nil && b.isValidChannel(ch) {
			_, err = b.queueFor(ctx, ch)
			if noRoom(err) { // The disk is too full to finish creating the buffer, so it holds no tuples and is skipped.
				err = nil
			}
		}
		if err != nil {
			return fmt.Errorf("resume buffer %s: %w", dir, err)
		}
		return fs.SkipDir
	})
}

// rerouteBuffer moves the tuples of an old buffer into the current channels. If the disk fills up, the rest of the buffer is marked as
// stranded, and drainStranded sends it later. version is nil unless the buffer belongs to an earlier version.
func (b *Border) rerouteBuffer(ctx context.Context, dir string, version *earlierVersion) error {
	left, err := b.drain(ctx, dir, bufferFile, version.translating(b.rerouteBatches))
	if !noRoom(err) {
		return err
	}
	if left == 0 { // The disk is full, but no tuple is left in the old buffer, so it is not stranded.
		return nil
	}
	b.log.Warn("disk full while re-routing a buffer; sending its tuples directly, possibly out of order",
		zap.String("dir", dir), zap.Error(err))
	b.queuesMu.Lock()
	defer b.queuesMu.Unlock()
	b.stranded = append(b.stranded, stranded{dir, left, version})
	return nil
}

// takeFunc re-routes, sends or hands over the batches of an old buffer that is being emptied. It returns how many of the first batches the
// old buffer may release.
type takeFunc func(context.Context, []journal.Record) (int, error)

// drain passes the batches of the buffer in dir to take, about the given number of bytes at a time, and then deletes the
// buffer. It frees their disk space as it goes. After an error, it returns the number of bytes that are left.
func (b *Border) drain(ctx context.Context, dir string, bytes uint64, take takeFunc) (left int64, _ error) {
	old, err := openBuffer(ctx, dir, b.log)
	if err != nil {
		return 0, err
	}
	start, end := old.extent()
	for ; start < end && err == nil; start, _ = old.extent() {
		var batches []journal.Record
		if batches, err = old.read(nil, start, min(end, start+bytes)); err != nil {
			break
		}
		var done int
		done, err = take(ctx, batches)
		if done > 0 {
			err = errors.Join(err, old.release(batches[done-1].End), old.trim(), ctx.Err())
		}
	}
	if err := errors.Join(err, old.close(context.WithoutCancel(ctx))); err != nil {
		return int64(end - start), err
	}
	// Rename the buffer first, because a partly deleted journal would look like a damaged one.
	gone := filepath.Join(filepath.Dir(filepath.Dir(dir)), trashDir)
	err = errors.Join(os.Rename(dir, gone), os.RemoveAll(gone))
	_ = os.Remove(filepath.Dir(dir)) // The routing version's directory is removed only if no buffer is left in it.
	return 0, err
}

// rerouteBatches appends the tuples of old batches to the current buffers, and returns how many of the batches are durable
// there. It ignores the buffers' size limit, because these tuples were already acked and must not be dropped.
func (b *Border) rerouteBatches(ctx context.Context, batches []journal.Record) (done int, err error) {
	s := sorter{Border: b}
	for ; done < len(batches); done++ {
		if err = s.rerouteBatch(ctx, batches[done].Body); err != nil {
			break
		}
	}
	for _, h := range s.builders {
		if err := h.to.buffer.sync(ctx); err != nil {
			return 0, err
		}
		h.to.mu.Lock()
		h.to.updatePressure() // Refresh the reported backlog (Flow.Waiting), or an update could take the buffer for empty.
		h.to.mu.Unlock()
		h.to.toSend.raise()
		if err := h.to.buffer.mirror.Await(ctx); err != nil {
			return 0, err
		}
	}
	return done, err
}

func (s *sorter) rerouteBatch(ctx context.Context, batch []byte) (err error) {
	at, rest := cutStamp(batch)
	for len(rest) > 0 {
		var c wireTuple
		if rest, err = c.fromBatch(rest); err != nil {
			return err
		}
		if _, err := s.sort(ctx, &c); err != nil {
			return err
		}
	}
	for _, h := range s.builders {
		if h.tuples == 0 {
			continue
		}
		h.to.mu.Lock()
		err := h.to.store(at, h.batch)
		h.to.mu.Unlock()
		if err != nil {
			return err
		}
		h.reset()
	}
	return nil
}
