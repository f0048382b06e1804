// SPDX-License-Identifier: Apache-2.0

// This file keeps an outlet for each way that tuples take, and sorts them into these.

package border

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/brisk"
	"github.com/gust-stream/gust/stateapi/journal"
)

// way leads to one bolt in one site, with a buffer and credit of its own. So a slow bolt holds up no other, and full buffers wait for each other
// only where the topology itself has a circle. A stream that may be shed goes apart from the others.
type way struct {
	site string // the other end
	// Bolt is its first task. Shed is 0, or 1 more than the stream's index in the plan's.
	Bolt int32 `json:"bolt"`
	Shed int   `json:"shed"`
	// Stranded marks a way beside the usual one, for tuples that come straight from a buffer of an earlier placement.
	Stranded bool `json:"stranded,omitempty"`
}

// wayFolder is the name of a way's buffer, in the folder of its placement.
const wayFolder = "%d.%d.%s"

// poured is the folder of a buffer that is being removed.
const poured = "poured"

// knows says whether a way that came from outside can be one of this topology.
func (b *Border) knows(w way) bool {
	plan := &b.cfg.Span.Plan
	return plan.Placement.Has(w.site) && b.tasks.isBolt(uint64(w.Bolt)) && b.tasks.all[w.Bolt].first == w.Bolt && w.Shed >= 0 && w.Shed <= len(plan.Shed)
}

// outlet gives that of a way, and starts it at its first use. ctx is Run's.
func (b *Border) outlet(ctx context.Context, w way) (*outlet, error) {
	b.opening.Lock()
	defer b.opening.Unlock()
	if o := b.outlets[w]; o != nil {
		return o, nil
	}
	if err := b.homeless[w].err; err != nil {
		return nil, err
	}
	buffer, err := openBuffer(ctx, filepath.Join(b.cfg.Dir, b.version, fmt.Sprintf(wayFolder, w.Bolt, w.Shed, w.site)), b.log)
	if noRoom(err) {
		b.noBuffer(w, err)
	}
	if err != nil {
		return nil, err
	}
	o := &outlet{Border: b, way: w, buffer: buffer, toSync: newSignal(), toSend: newSignal()}
	if o.syncSoon, err = brisk.NewAlarm(); err != nil {
		return nil, errors.Join(err, buffer.close(ctx))
	}
	o.weigh() // it may be full from the start
	b.outlets[w] = o
	b.parts.Go(func() { b.stop(o.settle(ctx)) })
	b.parts.Go(func() { o.syncSoon.Run(ctx, o.toSync.raise) })
	b.parts.Go(func() { o.keepSending(ctx) })
	return o, nil
}

func (b *Border) allOutlets() []*outlet {
	b.opening.Lock()
	defer b.opening.Unlock()
	return slices.Collect(maps.Values(b.outlets))
}

// resume takes up the buffers on the disk. Those of an earlier placement are poured into the ways that their tuples have now.
func (b *Border) resume(ctx context.Context) error {
	if err := errors.Join(os.MkdirAll(b.cfg.Dir, 0o700), os.RemoveAll(filepath.Join(b.cfg.Dir, poured))); noRoom(err) { // so it has none
		return nil
	} else if err != nil {
		return err
	}
	return fs.WalkDir(os.DirFS(b.cfg.Dir), ".", func(path string, entry fs.DirEntry, err error) error {
		version, dir := filepath.Dir(path), filepath.Join(b.cfg.Dir, path)
		if err != nil || version == "." || !entry.IsDir() {
			return err
		}
		var w way
		if version != b.version {
			err = b.pour(ctx, dir)
		} else if _, err = fmt.Sscanf(entry.Name(), wayFolder, &w.Bolt, &w.Shed, &w.site); err == nil && b.knows(w) {
			if _, err = b.outlet(ctx, w); noRoom(err) { // it was never begun
				err = nil
			}
		}
		if err != nil {
			return fmt.Errorf("take up buffer %s: %w", dir, err)
		}
		return fs.SkipDir
	})
}

// pour empties a buffer into the present ones. What the disk has no room for is stranded.
func (b *Border) pour(ctx context.Context, dir string) error {
	left, err := b.empty(ctx, dir, bufferFile, b.pourBatches)
	if !noRoom(err) {
		return err
	}
	if left == 0 { // it was never begun
		return nil
	}
	b.log.Warn("no room to pour a buffer, its tuples go straight to their bolts", zap.String("dir", dir), zap.Error(err))
	b.opening.Lock()
	defer b.opening.Unlock()
	b.stranded = append(b.stranded, stranded{dir, left})
	return nil
}

// empty offers a buffer to take, about so many bytes at once, and removes it; after an error it says how many are left. take says how many of the
// batches are safe with it. Disk is given back on the way; after a crash some tuples come twice.
func (b *Border) empty(ctx context.Context, dir string, bytes uint64, take func(context.Context, []journal.Record) (int, error)) (left int64, _ error) {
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
		if done, err = take(ctx, batches); done > 0 {
			err = errors.Join(err, old.release(batches[done-1].End), old.tidy(), ctx.Err())
		}
	}
	if err := errors.Join(err, old.close(context.WithoutCancel(ctx))); err != nil {
		return int64(end - start), err
	}
	// In one step, since half a journal would be taken for a damaged one.
	gone := filepath.Join(b.cfg.Dir, poured)
	err = errors.Join(os.Rename(dir, gone), os.RemoveAll(gone))
	_ = os.Remove(filepath.Dir(dir)) // with its last buffer
	return 0, err
}

// pourBatches says how many are durable in the present buffers. Their tuples were acked long ago, so no bound counts.
func (b *Border) pourBatches(ctx context.Context, batches []journal.Record) (done int, err error) {
	s := sorter{Border: b}
	for ; done < len(batches); done++ {
		if err = s.pourBatch(ctx, batches[done].Body); err != nil {
			break
		}
	}
	for _, h := range s.heaps {
		if err := h.to.buffer.sync(ctx); err != nil {
			return 0, err
		}
		h.to.toSend.raise()
	}
	return done, err
}

func (s *sorter) pourBatch(ctx context.Context, rest []byte) (err error) {
	for len(rest) > 0 {
		var c crossing
		if rest, err = c.fromBatch(rest); err != nil {
			return err
		}
		if _, err := s.sort(ctx, &c); err != nil {
			return err
		}
	}
	for _, h := range s.heaps {
		if h.tuples == 0 {
			continue
		}
		if err := h.to.buffer.add(h.batch); err != nil {
			return err
		}
		h.reset()
	}
	return nil
}

// heap is tuples for one way that become a batch.
type heap struct {
	to      *outlet
	batch   []byte
	tuples  int
	anchors []anchor
}

func (h *heap) reset() { h.batch, h.tuples, h.anchors = emptied(h.batch), 0, h.anchors[:0] }

// sorter has a heap for each way that it has seen, which are few.
type sorter struct {
	*Border
	heaps []*heap
}

// sort puts a tuple of this site on its heap.
func (s *sorter) sort(ctx context.Context, c *crossing) (*heap, error) {
	w, err := s.tasks.wayOf(c, s.cfg.Site)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(s.heaps, func(h *heap) bool { return h.to.way == w })
	if i < 0 {
		o, err := s.outlet(ctx, w)
		if err != nil {
			return nil, err
		}
		i, s.heaps = len(s.heaps), append(s.heaps, &heap{to: o})
	}
	h := s.heaps[i]
	h.batch = c.appendToBatch(h.batch)
	h.tuples++
	return h, nil
}
