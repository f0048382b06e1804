// SPDX-License-Identifier: Apache-2.0

// This file keeps the changes that queue up behind a long snapshot in a file, so that neither the size of a shard nor its rate of changes
// is limited by memory. The file has no name and is never synced, because a restart begins the transfer again.

package peer

import (
	"fmt"
	"os"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// defaultQueueMemory is how many bytes of changes may queue in memory behind one snapshot. Further changes go into a file.
const defaultQueueMemory = 32 << 20

// backlogFile holds, back to back, the parts of the changes that queue behind a snapshot and do not fit in memory. One goroutine at a time
// may add to it, while another loads what was added before.
type backlogFile struct {
	dir  string
	file *os.File
	size int64
}

// add appends the part of a queued change to the file, notes its place in q, and frees the part's memory.
func (b *backlogFile) add(q *queued) error {
	if b.file == nil {
		f, err := regularfile.Nameless(b.dir)
		if err != nil {
			return err
		}
		b.file = f
	}
	if _, err := b.file.WriteAt(q.part, b.size); err != nil {
		return err
	}
	q.offset = b.size
	q.stored = len(q.part)
	q.part = nil
	b.size += int64(q.stored)
	return nil
}

// load reads back from the file the parts of the first changes of a queue, as many as fit into one request.
func (b *backlogFile) load(queue []queued) error {
	size := 0
	for i := 0; i < min(len(queue), maxBacklogChanges) && size < maxBacklogBytes; i++ {
		q := &queue[i]
		if q.stored > len(q.part) {
			q.part = make([]byte, q.stored)
			if _, err := b.file.ReadAt(q.part, q.offset); err != nil {
				return fmt.Errorf("read a queued change: %w", err)
			}
		}
		size += len(q.part)
	}
	return nil
}

func (b *backlogFile) close() {
	if b.file != nil {
		_ = b.file.Close() // An error in closing is ignored, because the queued changes in the file are no longer needed.
	}
}
