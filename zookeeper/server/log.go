// SPDX-License-Identifier: Apache-2.0

// This file writes the log. Disk space is reserved before a change is made, and one write and one fsync make all changes of a batch durable.

package server

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/gust-stream/gust/internal/platform"
	"github.com/gust-stream/gust/internal/regular"
)

// allocChunk is how far ahead of the last byte a log file is allocated.
const allocChunk = 1 << 20

// logFile is an open log file. It is an interface so that tests can inject faults.
type logFile interface {
	io.WriterAt
	io.Closer
	Sync() error
	Truncate(size int64) error
	// Allocate makes sure that size bytes can be written without needing space.
	Allocate(size int64) error
}

// osFile is a logFile of the operating system.
type osFile struct{ *os.File }

// Allocate extends the file with zeros that occupy disk space.
func (f osFile) Allocate(size int64) error { return platform.Allocate(f.File, size) }

// Sync flushes the data and the size, but no other metadata.
func (f osFile) Sync() error { return platform.SyncData(f.File) }

func openOSFile(path string, flag int) (logFile, error) {
	f, err := regular.OpenFile(path, flag, 0o600)
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

// logWriter appends batches to the newest log file. reserve and release may be called during a write. All other methods belong to the writing
// goroutine.
type logWriter struct {
	dir  string
	open func(path string, flag int) (logFile, error)
	mark *os.File
	// backup is the backup copy of f, or nil.
	backup *os.File

	mu        sync.Mutex // guards the fields below
	f         logFile
	base      int64 // the zxid in the file's name; only its first frame may hold earlier changes
	off       int64 // the end of the durable frames
	allocated int64 // the file's size, or 0 if the file system cannot preallocate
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
	f, err := w.open(path, os.O_RDWR|os.O_CREATE|os.O_EXCL)
	if err != nil {
		return fmt.Errorf("create log: %w", err)
	}
	allocated, err := allocate(f, room)
	if err == nil {
		_, err = f.WriteAt(newFileHeader(logMagic, base), 0)
	}
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = regular.SyncDir(w.dir)
	}
	if err == nil {
		err = w.replace(f, base, allocated)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("create log %s: %w", path, err), f.Close(), os.Remove(path))
	}
	return nil
}

// replace switches to f and finishes the old file. It extends f if more was reserved since f was created. After errUnfinished the store must be
// opened again. After any other error, nothing has changed.
func (w *logWriter) replace(f logFile, base, allocated int64) error {
	w.mu.Lock()
	if need := fileHeader + w.reserved; allocated > 0 && need > allocated {
		var err error
		if allocated, err = allocate(f, need); err != nil {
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
	if err := errors.Join(old.Truncate(end), old.Sync(), old.Close()); err != nil {
		return fmt.Errorf("%w: %w", errUnfinished, err)
	}
	return nil
}

var errUnfinished = errors.New("old log is not finished")

// allocate returns the size up to which writes cannot run out of space, or 0 if the file system cannot preallocate.
func allocate(f logFile, size int64) (int64, error) {
	err := f.Allocate(size)
	if errors.Is(err, syscall.EOPNOTSUPP) || errors.Is(err, syscall.ENOSYS) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return size, nil
}

// finish frees the unused space and closes the file.
func (w *logWriter) finish() error {
	_ = w.backup.Close()
	return errors.Join(w.f.Truncate(w.off), w.f.Sync(), w.f.Close())
}

// reserve guarantees room for n more bytes, or returns an error if the disk is full.
func (w *logWriter) reserve(n int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	need := w.off + w.reserved + n
	if w.allocated > 0 && need > w.allocated {
		size, err := allocate(w.f, need+allocChunk)
		if err != nil {
			// On a nearly full disk, the bytes that are needed may fit although a whole chunk does not.
			if size, err = allocate(w.f, need); err != nil {
				return fmt.Errorf("extend log %s to %d bytes: %w", logName(w.base), need, err)
			}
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
	if _, err := w.f.WriteAt(frame, off); err != nil {
		return fmt.Errorf("write log %s at %d: %w", logName(w.base), off, err)
	}
	if err := w.f.Sync(); err != nil {
		return fmt.Errorf("sync log %s: %w", logName(w.base), err)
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
