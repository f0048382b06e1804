// SPDX-License-Identifier: Apache-2.0

// This file makes the records that were never synced safe to keep.
//
// After a failed fsync, Linux marks the pages clean and goes on showing their content. A later fsync, even of another process, then
// succeeds without writing them. Only a new write makes it try again.

package journal

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/gust-stream/gust/internal/disk/regularfile"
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
		if err := rewriteRange(s.path, offset, limit-offset); err != nil {
			return fmt.Errorf("open journal: write the unsynced end of %s again: %w", s.path, wrapNoRoom(err))
		}
	}
	return nil
}

// rewriteRange also syncs the file, so that a failure to write the range is reported to the descriptor that wrote it.
func rewriteRange(path string, offset, length int64) error {
	f, err := regularfile.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.NewOffsetWriter(f, offset), io.NewSectionReader(f, offset, length))
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// Err returns the error of a failed sync, after which the journal takes no records until it is opened again. It is nil otherwise.
func (j *Journal) Err() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.broken
}
