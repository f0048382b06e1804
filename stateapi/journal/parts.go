// SPDX-License-Identifier: Apache-2.0

// This file reads parts of records at known positions.

package journal

import (
	"fmt"
	"os"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/stateapi"
)

// ReadPart reads a part of the body of the record at position. It verifies no checksum, so the caller needs its
// own for the part.
func (j *Journal) ReadPart(position uint64, offset, size int) ([]byte, error) {
	r := j.Parts()
	defer r.Close()
	return r.Read(position, offset, size)
}

// PartReader reads many parts, and opens a file only once for those that follow each other in it.
type PartReader struct {
	journal *Journal
	span    span
	file    *os.File
}

// Parts returns a PartReader, which the caller must close.
func (j *Journal) Parts() *PartReader { return &PartReader{journal: j} }

// Read is like Journal.ReadPart.
func (r *PartReader) Read(position uint64, offset, size int) ([]byte, error) {
	if r.file == nil || position < r.span.start || position >= r.span.end {
		if err := r.open(position); err != nil {
			return nil, err
		}
	}
	part := make([]byte, size)
	if _, err := r.file.ReadAt(part, int64(position-r.span.start)+headerSize+headSize+int64(offset)); err != nil {
		return nil, fmt.Errorf("read %s: %w", r.span.path, err)
	}
	return part, nil
}

func (r *PartReader) open(position uint64) error {
	r.Close()
	spans := r.journal.spans(position)
	if len(spans) == 0 || position < spans[0].start {
		return fmt.Errorf("journal: no record at %d: %w", position, stateapi.ErrCorrupt)
	}
	f, err := regularfile.Open(spans[0].path)
	if err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	r.span = spans[0]
	r.file = f
	return nil
}

// Close closes the file that was read last.
func (r *PartReader) Close() {
	if r.file != nil {
		_ = r.file.Close() // only read from
		r.file = nil
	}
}
