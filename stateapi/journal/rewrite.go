// SPDX-License-Identifier: Apache-2.0

// This file makes the records that were never synced safe to keep.

package journal

import (
	"fmt"

	"github.com/gust-stream/gust/internal/disk/wal"
)

// rewrite writes the bytes between two positions over themselves, and the header of each file that begins there.
func (j *Journal) rewrite(from, end uint64) error {
	for _, s := range spansOf(j.files, from, end) {
		var offset int64
		if from > s.start {
			offset = int64(from-s.start) + headerSize
		}
		if s.start > end {
			break
		}
		limit := int64(min(s.end, end)-s.start) + headerSize
		if err := wal.Rewrite(s.path, offset, limit-offset); err != nil {
			return fmt.Errorf("open journal: write the unsynced end of %s again: %w", s.path, wrapNoRoom(err))
		}
	}
	return nil
}

// Err returns the error of a failed sync, after which the journal takes no records until it is opened again. It is nil otherwise.
func (j *Journal) Err() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.broken
}

// TryWrite reports whether the place of the next record can be written. It adds no record.
func (j *Journal) TryWrite() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.broken != nil {
		return j.broken
	}
	if err := j.rotate(); err != nil {
		return err
	}
	current := j.files[len(j.files)-1]
	at := int64(j.end-current.start) + headerSize
	if err := current.reserve(at + frameSize); err != nil {
		return err
	}
	if _, err := current.f.WriteAt(make([]byte, frameSize), at); err != nil {
		return fmt.Errorf("write %s at %d: %w", current.path, at, wrapNoRoom(err))
	}
	return nil
}
