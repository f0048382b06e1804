// SPDX-License-Identifier: Apache-2.0

// This file holds the operations on a log file, from its creation to its last sync.

package wal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/sys/platform"
)

// File is an open log file. It is an interface so that tests can inject faults.
type File interface {
	io.WriterAt
	io.Closer
	Name() string
	Sync() error
	Truncate(size int64) error
	Allocate(size int64) error
}

// OSFile is a File of the operating system.
type OSFile struct{ *os.File }

// Open opens a log file for reading and writing, with additional flags such as os.O_CREATE. Only its owner can read a new file.
func Open(path string, flag int) (*OSFile, error) {
	f, err := regularfile.OpenFile(path, os.O_RDWR|flag, 0o600)
	if err != nil {
		return nil, err
	}
	return &OSFile{f}, nil
}

// Allocate extends the file to size with zeros that occupy disk space.
func (f *OSFile) Allocate(size int64) error { return platform.Allocate(f.File, size) }

// Sync flushes the data and the size, but no other metadata.
func (f *OSFile) Sync() error { return platform.SyncData(f.File) }

// Reserve allocates disk space for a file of size bytes, and for ahead further bytes if the disk has room for them. It returns the
// size that is reserved. It succeeds on a file system that cannot preallocate, where only the write reveals a full disk.
func Reserve(f File, size, ahead int64) (int64, error) {
	err := f.Allocate(size + ahead)
	switch {
	case err == nil, errors.Is(err, errors.ErrUnsupported):
		return size + ahead, nil
	case ahead > 0:
		return Reserve(f, size, 0)
	default:
		return 0, fmt.Errorf("extend %s to %d bytes: %w", f.Name(), size, err)
	}
}

// Begin makes a new file durable, first its header and then its name. After a crash in Begin the file may be missing, short or
// Blank, and holds no record.
func Begin(f File, header []byte) error {
	if err := Append(f, header, 0); err != nil {
		return err
	}
	return regularfile.SyncDir(filepath.Dir(f.Name()))
}

// Append writes a record at end, and returns when it is durable. After an error the file may hold any part of the record, so the
// caller must Cut it before the next Append.
func Append(f File, record []byte, end int64) error {
	if _, err := f.WriteAt(record, end); err != nil {
		return fmt.Errorf("write %s at %d: %w", f.Name(), end, err)
	}
	if err := f.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", f.Name(), err)
	}
	return nil
}

// Cut removes everything after end, including reserved space, and makes the rest durable. The removed bytes therefore cannot return
// after a crash and be mistaken for a record.
func Cut(f File, end int64) error {
	if err := errors.Join(f.Truncate(end), f.Sync()); err != nil {
		return fmt.Errorf("cut %s at %d: %w", f.Name(), end, err)
	}
	return nil
}

// Rewrite writes a range of a file over itself, and syncs it. A log does so with the records that it keeps although no sync is known to
// have covered them.
//
// After a failed fsync, Linux marks the pages clean and goes on showing their content. A later fsync, even of another process, then
// succeeds without writing them. Only a new write makes it try again, and the pages must leave the cache before that write: ext4 takes
// their blocks for initialized, although the disk still marks them as unwritten, so they would read as zeros once the cache is gone.
func Rewrite(path string, offset, length int64) error {
	f, err := regularfile.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(rewrite(f, offset, length), f.Close())
}

func rewrite(f *os.File, offset, length int64) error {
	content := make([]byte, max(length, 0))
	n, err := f.ReadAt(content, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if err := f.Sync(); err != nil { // Dirty pages would stay in the cache.
		return err
	}
	platform.Uncache(f, 0, 0) // A narrower range would keep the large pages at its ends.
	if _, err := f.WriteAt(content[:n], offset); err != nil {
		return err
	}
	return f.Sync()
}

// Discard closes and removes a new file that could not be put to use.
func Discard(f File) error { return errors.Join(f.Close(), os.Remove(f.Name())) }

// Blank reports whether b holds only zeros, as reserved space does until it is written.
func Blank(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }
