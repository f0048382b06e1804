// SPDX-License-Identifier: Apache-2.0

// This file writes the log. Disk space is reserved before a change is made, and one write and one fsync make all changes of a batch durable.

package server

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/gust-stream/gust/internal/disk/wal"
)

// allocChunk is how far ahead of the last byte a log file is allocated.
const allocChunk = 1 << 20

func openOSFile(path string, flag int) (wal.File, error) {
	f, err := wal.Open(path, flag)
	if err != nil {
		return nil, err
	}
	return f, nil
}

// logWriter appends batches to the newest log file. reserve and release may be called during a write. All other methods belong to the writing
// goroutine.
type logWriter struct {
	dir  string
	open func(path string, flag int) (wal.File, error)
	mark *os.File
	// backup is the backup copy of f, or nil.
	backup *os.File

	mu        sync.Mutex // guards the fields below
	f         wal.File
	base      int64 // the zxid in the file's name; only its first frame may hold earlier changes
	off       int64 // the end of the durable frames
	allocated int64 // the size up to which disk space is reserved
	reserved  int64 // bytes reserved for changes that are not written yet
}

func logName(base int64) string  { return fmt.Sprintf("log.%016x", base) }
func snapName(zxid int64) string { return fmt.Sprintf("snap.%016x", zxid) }

// create starts the log file for the changes from base on. The file is durable, and has room for all reservations, before it replaces the old
// one.
func (w *logWriter) create(base int64) error {
	path := filepath.Join(w.dir, logName(base))
	w.mu.Lock()
	room := fileHeader + w.reserved + allocChunk
	w.mu.Unlock()
	f, err := w.open(path, os.O_CREATE|os.O_EXCL)
	if err != nil {
		return fmt.Errorf("create log: %w", err)
	}
	allocated, err := wal.Reserve(f, room, 0)
	if err == nil {
		err = wal.Begin(f, newFileHeader(logMagic, base))
	}
	if err == nil {
		err = w.replace(f, base, allocated)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("create log %s: %w", path, err), wal.Discard(f))
	}
	return nil
}

// replace switches to f and finishes the old file. It extends f if more was reserved since f was created. After errUnfinished the store must be
// opened again. After any other error, nothing has changed.
func (w *logWriter) replace(f wal.File, base, allocated int64) error {
	w.mu.Lock()
	if need := fileHeader + w.reserved; need > allocated {
		var err error
		if allocated, err = wal.Reserve(f, need, 0); err != nil {
			w.mu.Unlock()
			return err
		}
	}
	old, end := w.f, w.off
	w.f, w.base, w.off, w.allocated = f, base, fileHeader, allocated
	w.mu.Unlock()
	_ = w.backup.Close()
	w.backup = openBackup(filepath.Join(w.dir, logName(base)), fileHeader)
	if old == nil {
		return nil
	}
	// The old file's changes are already durable, and the new file stays in use even if this fails. Truncating only frees unused space.
	if err := errors.Join(wal.Cut(old, end), old.Close()); err != nil {
		return fmt.Errorf("%w: %w", errUnfinished, err)
	}
	return nil
}

var errUnfinished = errors.New("old log is not finished")

// finish frees the unused space and closes the file.
func (w *logWriter) finish() error {
	_ = w.backup.Close()
	return errors.Join(wal.Cut(w.f, w.off), w.f.Close())
}

// reserve guarantees room for n more bytes, or returns an error if the disk is full.
func (w *logWriter) reserve(n int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	need := w.off + w.reserved + n
	if need > w.allocated {
		size, err := wal.Reserve(w.f, need, allocChunk)
		if err != nil {
			return err
		}
		w.allocated = size
	}
	w.reserved += n
	return nil
}

// write makes one frame durable and releases the bytes that were reserved for it. After an error the file may end in a partial frame, so the
// store must be opened again.
func (w *logWriter) write(frame []byte, zxid, reserved int64) error {
	putFrameHeader(frame, zxid)
	off := w.off
	if err := wal.Append(w.f, frame, off); err != nil {
		return err
	}
	_, _ = w.backup.WriteAt(frame, off)
	off += int64(len(frame))
	w.mu.Lock()
	w.off = off
	w.reserved -= reserved
	w.mu.Unlock()
	w.writeMark(off, zxid)
	return nil
}

// release cancels a reservation of n bytes.
func (w *logWriter) release(n int64) {
	w.mu.Lock()
	w.reserved -= n
	w.mu.Unlock()
}

// mark records how far the log has been acknowledged, so recovery can tell damage before that point from a torn write after it. It is written
// after each fsync of the log but never synced itself. After a power loss it may therefore be behind the log, but never ahead.
type mark struct {
	base, off, zxid int64
}

const markSize = 40

// writeMark ignores errors, because recovery has to accept an outdated mark anyway.
func (w *logWriter) writeMark(off, zxid int64) {
	b := make([]byte, 0, markSize)
	b = append(b, markMagic...)
	b = binary.BigEndian.AppendUint64(b, uint64(w.base))
	b = binary.BigEndian.AppendUint64(b, uint64(off))
	b = binary.BigEndian.AppendUint64(b, uint64(zxid))
	_, _ = w.mark.WriteAt(appendSum(b), 0)
}

// readMark decodes a mark. It returns the zero mark if b is empty or torn.
func readMark(b []byte) mark {
	if len(b) != markSize || string(b[:8]) != markMagic || !sumMatches(b) {
		return mark{}
	}
	return mark{
		base: int64(binary.BigEndian.Uint64(b[8:])),
		off:  int64(binary.BigEndian.Uint64(b[16:])),
		zxid: int64(binary.BigEndian.Uint64(b[24:])),
	}
}
