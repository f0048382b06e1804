// SPDX-License-Identifier: Apache-2.0

// This file writes the images of a large staged state while its later segments are still arriving, so that the disk does not wait for the
// network. An export lists the segments in the order of their hashes, each followed by its changes. When an image arrives, all segments
// before it are therefore final. If a stream has any other order, the file is discarded and the snapshot writes the whole state.
//
// No manifest refers to the file until the state is staged, so the next start removes what a crash leaves.

package shard

import (
	"errors"
	"fmt"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/stateapi/table"
)

// earlyImages holds the images of an Adopting that are written before its first snapshot. The namespace's mu guards it.
type earlyImages struct {
	arrived   int64       // bytes of the images that were installed
	file      *imagesFile // nil while the state is small
	images    []image
	next      uint64 // the first hash that is not in images
	discarded bool
	buffer    []byte
}

// beforeInstall writes the segments that end before an arriving image.
func (a *Adopting) beforeInstall(prefix uint64, size int) error {
	e := a.early
	e.arrived += int64(size)
	if prefix < e.next {
		a.discardEarly()
	}
	if e.discarded || e.arrived < flushBytes { // Small states share the file and the syncs of one snapshot.
		return nil
	}
	if e.file == nil {
		e.file = a.store.newImagesFile()
		e.file.uncached = true
		a.store.retained.Store(e.file.number, true)
	}
	return a.writeEarly(func(end uint64) bool { return end != 0 && end <= prefix })
}

// beforeApply discards the written images if a batch changes one of them.
func (a *Adopting) beforeApply(batch []byte) error {
	if a.early.next == 0 {
		return nil
	}
	return stateapi.Operations(batch, func(_ byte, key, _ []byte) error {
		if segment.Hash(key) < a.early.next {
			a.discardEarly()
		}
		return nil
	})
}

// writeEarly writes the next segments while final returns true for the first hash after them, which is 0 for the last segment.
func (a *Adopting) writeEarly(final func(end uint64) bool) error {
	for e := a.early; ; {
		s, ok := a.n.table.Segment(e.next)
		switch {
		case ok && s.Prefix < e.next: // It was merged with a segment that has been written.
			a.discardEarly()
			return nil
		case !final(s.Next):
			return nil
		case ok:
			if err := e.add(a.n.table); err != nil {
				return fmt.Errorf("write a staged state: %w", wrapNoRoom(err))
			}
		}
		if e.next = s.Next; e.next == 0 {
			return nil
		}
	}
}

// add writes the segment at e.next. Unlike a snapshot it does not validate the image, because that has just been done on arrival.
func (e *earlyImages) add(t *table.Table) error {
	next, _, err := t.Image(e.buffer[:0], e.next)
	if err != nil {
		return err
	}
	e.buffer = next.Bytes
	written, err := e.file.add(part{next.Prefix, next.Depth}, next.Bytes)
	e.images = append(e.images, written)
	return err
}

// completeEarly writes the remaining segments, syncs the file and gives the images to the namespace, whose first snapshot then keeps them.
func (a *Adopting) completeEarly() error {
	a.n.mu.Lock()
	defer a.n.mu.Unlock()
	e := a.early
	if e.file == nil {
		return nil
	}
	if err := a.writeEarly(func(uint64) bool { return true }); err != nil || e.discarded {
		return err
	}
	if err := errors.Join(e.file.sync(), e.file.close()); err != nil {
		return fmt.Errorf("write a staged state: %w", wrapNoRoom(err))
	}
	a.n.saved.Images = e.images
	return nil
}

// discardEarly removes the file, and writes no further images.
func (a *Adopting) discardEarly() {
	if f := a.early.file; f != nil {
		_, _ = f.close(), f.remove() // The next snapshot removes a file that remains.
		a.store.retained.Delete(f.number)
	}
	*a.early = earlyImages{discarded: true}
}
