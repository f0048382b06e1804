// SPDX-License-Identifier: Apache-2.0

// This file appends records and makes them durable.

package journal

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/disk/wal"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
)

const (
	// DefaultFileSize is the size at which the journal moves on to a new file.
	DefaultFileSize = 64 << 20

	// allocation is how much disk space is reserved beyond the last record.
	allocation = 4 << 20
)

// Options configures a Journal.
type Options struct {
	FileSize int64  // 0 means DefaultFileSize
	Start    uint64 // position of the first record if the directory has no journal yet
}

// file is one file of the journal.
type file struct {
	path      string
	number    uint64
	start     uint64
	allocated int64       // size up to which disk space is reserved
	f         *wal.OSFile // nil once the file is complete, synced and closed
}

// Journal is an open journal. Its methods are safe for concurrent use.
type Journal struct {
	dir       string
	fileSize  int64
	log       *zap.Logger
	mark      *os.File
	fdatasync func(*os.File) error // syncs the current file; tests replace it

	making sync.WaitGroup // the goroutine that creates the next file

	mu           sync.Mutex    // guards the fields below; held during writes, but not during an fsync
	files        []*file       // records are appended to the last one
	next         *file         // the next file, created in advance, or nil
	creatingNext bool          // the next file is being created
	end          uint64        // position after the last record
	synced       uint64        // all records before this position are durable
	pieces       [][]byte      // scratch space of write
	round        chan struct{} // closed when the running sync ends; nil if none is running
	broken       error         // permanent, because the disk's content is unknown after a failed fsync
}

// Append writes one record whose body is the concatenation of parts, and returns its start and end positions.
// The record is durable once Sync has returned for end. After an error, nothing was appended.
func (j *Journal) Append(tag uint64, parts ...[]byte) (start, end uint64, err error) {
	h := head{tag: tag}
	for _, p := range parts {
		h.length += uint64(len(p))
		h.body = update(h.body, p)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.broken != nil {
		return 0, 0, j.broken
	}
	if err := j.rotate(); err != nil {
		return 0, 0, err
	}
	h.position, h.synced = j.end, j.synced
	if err := j.write(h, parts); err != nil {
		return 0, 0, err
	}
	j.end = h.end()
	return h.position, j.end, nil
}

// Fits returns the position at which a record with a body of length bytes would end if it were appended next,
// and reports whether disk space is already reserved for it.
func (j *Journal) Fits(length int) (end uint64, fits bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	current := j.files[len(j.files)-1]
	end = head{position: j.end, length: uint64(length)}.end()
	used, needed := int64(j.end-current.start), int64(end-current.start)+headerSize
	return end, j.broken == nil && used < j.fileSize && needed <= current.allocated
}

// rotate switches to the next file if the current one is full and the next one is ready. The caller holds mu.
func (j *Journal) rotate() error {
	current := j.files[len(j.files)-1]
	if j.next == nil || int64(j.end-current.start) < j.fileSize {
		return nil
	}
	if _, err := j.next.f.WriteAt(newHeader(j.end), 0); err != nil {
		return fmt.Errorf("begin %s: %w", j.next.path, wrapNoRoom(err))
	}
	j.next.start = j.end
	j.files = append(j.files, j.next)
	j.next = nil
	return nil
}

func (j *Journal) write(h head, parts [][]byte) error {
	current := j.files[len(j.files)-1]
	at := int64(h.position-current.start) + headerSize
	if err := current.reserve(at + int64(frameSize+h.length)); err != nil {
		return err
	}
	raw := h.encode()
	// Use a single system call. For a small record, each call costs as much as the rest of Append.
	j.pieces = append(append(append(j.pieces[:0], raw[:]), parts...), raw[:])
	defer clear(j.pieces)
	if err := writeAll(current.f.File, j.pieces, at); err != nil {
		return fmt.Errorf("write %s at %d: %w", current.path, at, wrapNoRoom(err))
	}
	return nil
}

// writeAll writes pieces contiguously at an offset. It modifies the slice.
func writeAll(f *os.File, pieces [][]byte, at int64) error {
	for len(pieces) > 0 {
		n, err := platform.WritePieces(f, pieces, at)
		if err != nil {
			return err
		}
		at += int64(n)
		for len(pieces) > 0 && n >= len(pieces[0]) {
			n -= len(pieces[0])
			pieces = pieces[1:]
		}
		if n > 0 {
			pieces[0] = pieces[0][n:]
		}
	}
	return nil
}

// reserve allocates disk space so that the file can grow to size.
func (f *file) reserve(size int64) error {
	if size <= f.allocated {
		return nil
	}
	allocated, err := wal.Reserve(f.f, size, allocation)
	if err != nil {
		return wrapNoRoom(err)
	}
	f.allocated = allocated
	return nil
}

// wrapNoRoom marks an error from a full disk or an exceeded quota as stateapi.ErrNoRoom.
func wrapNoRoom(err error) error {
	if platform.DiskFull(err) {
		return fmt.Errorf("%w: %w", stateapi.ErrNoRoom, err)
	}
	return err
}

// Sync blocks until all records before position are durable. If no sync is running, the caller performs one for
// everything appended so far. Otherwise it waits for the running one and checks again.
func (j *Journal) Sync(ctx context.Context, position uint64) error {
	j.mu.Lock()
	for {
		if j.synced >= position {
			j.mu.Unlock()
			return nil
		}
		if j.broken != nil {
			defer j.mu.Unlock()
			return j.broken
		}
		if j.round == nil {
			j.syncAll()
			continue
		}
		round := j.round
		j.mu.Unlock()
		select {
		case <-round:
		case <-ctx.Done():
			return ctx.Err()
		}
		j.mu.Lock()
	}
}

// syncAll makes all appended records durable on behalf of every waiting caller. It is called with mu held and
// returns with it held, but releases it while it waits for the disk.
//
// It syncs the completed files before the current one, and advances the mark and synced only after all of them.
// The mark therefore never claims a record that a crash could lose. A crash in between leaves an older mark,
// and Open then keeps the records after it up to the first one that is incomplete.
func (j *Journal) syncAll() {
	round := make(chan struct{})
	j.round = round
	end := j.end
	var old []*file
	for _, f := range j.files[:len(j.files)-1] {
		if f.f != nil {
			old = append(old, f)
		}
	}
	current, starts := j.files[len(j.files)-1], j.starts(old)
	j.mu.Unlock()
	var err error
	for i, f := range old { // oldest first
		if err == nil {
			err = f.finish(starts[i])
		}
	}
	if err == nil {
		err = j.sync(current)
	}
	if err == nil {
		_, _ = j.mark.WriteAt(newMark(end), 0) // a failure leaves an older mark, which Open tolerates
	}
	j.mu.Lock()
	j.round = nil
	close(round)
	if err != nil {
		j.broken = err
		return
	}
	for _, f := range old {
		f.f = nil
	}
	j.synced = end
	j.createNext()
}

// starts returns, for each file in old, the position at which its successor begins.
func (j *Journal) starts(old []*file) []uint64 {
	if len(old) == 0 {
		return nil
	}
	all := j.files[len(j.files)-len(old)-1:]
	starts := make([]uint64, len(old))
	for i := range old {
		starts[i] = all[i+1].start
	}
	return starts
}

// finish truncates a completed file to its end position, syncs it and closes it.
func (f *file) finish(end uint64) error {
	if err := wal.Cut(f.f, int64(end-f.start)+headerSize); err != nil {
		return err
	}
	return f.f.Close()
}

func (j *Journal) sync(f *file) error {
	if err := j.fdatasync(f.f.File); err != nil {
		return fmt.Errorf("sync %s: %w", f.path, err)
	}
	return nil
}

// createNext starts creating the next file in the background once the current one is half full. The caller
// holds mu.
func (j *Journal) createNext() {
	current := j.files[len(j.files)-1]
	if j.next != nil || j.creatingNext || int64(j.end-current.start) < j.fileSize/2 {
		return
	}
	j.creatingNext = true
	number := current.number + 1
	j.making.Go(func() {
		f, err := j.create(number, unused)
		j.mu.Lock()
		defer j.mu.Unlock()
		j.creatingNext = false
		if err != nil {
			j.log.Warn("could not create the journal's next file; continuing in the current one", zap.Error(err))
			return
		}
		j.next = f
	})
}

// create creates a journal file, and syncs it and its directory.
func (j *Journal) create(number, start uint64) (*file, error) {
	f := &file{path: filepath.Join(j.dir, fileName(number)), number: number, start: start}
	opened, err := wal.Open(f.path, os.O_CREATE|os.O_EXCL)
	if err != nil {
		return nil, fmt.Errorf("create journal: %w", wrapNoRoom(err))
	}
	f.f = opened
	err = f.reserve(headerSize)
	if err == nil {
		err = wal.Begin(opened, newHeader(start))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create %s: %w", f.path, wrapNoRoom(err)), wal.Discard(opened))
	}
	return f, nil
}

// Truncate removes files that hold only records before position.
func (j *Journal) Truncate(position uint64) error {
	j.mu.Lock()
	var old []*file
	for len(j.files) > 1 && j.files[1].start <= position && j.files[0].f == nil {
		old = append(old, j.files[0])
		j.files = j.files[1:]
	}
	j.mu.Unlock()
	for _, f := range old { // oldest first, so that a crash leaves no gap
		if err := os.Remove(f.path); err != nil {
			return fmt.Errorf("truncate journal: %w", err)
		}
	}
	if len(old) == 0 {
		return nil
	}
	return regularfile.SyncDir(j.dir)
}

// Start returns the position of the oldest record that has not been truncated.
func (j *Journal) Start() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.files[0].start
}

// End returns the position after the last record.
func (j *Journal) End() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.end
}

// Synced returns the position up to which all records are durable.
func (j *Journal) Synced() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.synced
}

// spans returns the files that hold records at or after the position from.
func (j *Journal) spans(from uint64) []span {
	j.mu.Lock()
	defer j.mu.Unlock()
	return spansOf(j.files, from, j.end)
}

func spansOf(files []*file, from, end uint64) []span {
	var spans []span
	for i, f := range files {
		s := span{path: f.path, start: f.start, end: end}
		if i+1 < len(files) {
			s.end = files[i+1].start
		}
		if s.end > from {
			spans = append(spans, s)
		}
	}
	return spans
}

// Close syncs the journal and closes its files. No other call may run during or after it.
func (j *Journal) Close(ctx context.Context) error {
	err := j.Sync(ctx, j.End())
	j.making.Wait()
	for _, f := range append(j.files, j.next) {
		if f != nil && f.f != nil {
			err = errors.Join(err, f.f.Close())
		}
	}
	return errors.Join(err, j.mark.Close())
}
