// SPDX-License-Identifier: Apache-2.0

// This file writes a log, and cuts and packs it.

package logfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
)

// File is a file that is cut when it is full. It is safe for concurrent use.
type File struct {
	path     string
	mode     fs.FileMode
	maxBytes int64
	keep     int

	mu      sync.Mutex
	file    *os.File // guarded by mu, as is size
	size    int64
	packing sync.WaitGroup // the compression of the part that was cut last
}

// Open begins or continues the log at path. maxBytes is the size at which it is cut, 0 for never; keep is how many older parts stay.
func Open(path string, mode fs.FileMode, maxBytes int64, keep int) (*File, error) {
	l := &File{path: path, mode: mode, maxBytes: maxBytes, keep: max(keep, 1)}
	return l, l.open()
}

// Beside opens another log in the same directory, with the same bounds.
func (l *File) Beside(name string) (*File, error) {
	return Open(filepath.Join(filepath.Dir(l.path), name), l.mode, l.maxBytes, l.keep)
}

func (l *File) open() error {
	file, err := os.OpenFile(l.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, l.mode)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return errors.Join(err, file.Close())
	}
	l.file, l.size = file, info.Size()
	return nil
}

// Write adds a line.
func (l *File) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.maxBytes > 0 && l.size >= l.maxBytes {
		if err := l.cut(); err != nil {
			// The bound protects the machine: what cannot be kept is given up.
			if err := l.file.Truncate(0); err != nil {
				return 0, err
			}
			l.size = 0
		}
	}
	n, err := l.file.Write(line)
	l.size += int64(n)
	return n, err
}

// Sync waits until the part that was cut last is packed. A log is not worth a wait for the disk.
func (l *File) Sync() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.packing.Wait()
	return nil
}

// cut moves the file away and begins a new one. Callers hold mu.
func (l *File) cut() error {
	l.packing.Wait() // a log that fills faster than it is packed waits here
	if err := Shift(l.path, l.keep); err != nil {
		return err
	}
	raw := strings.TrimSuffix(Part(l.path, 1), ".gz")
	if err := os.Rename(l.path, raw); err != nil {
		return err
	}
	old := l.file
	if err := l.open(); err != nil {
		return errors.Join(err, os.Rename(raw, l.path))
	}
	l.packing.Go(func() {
		_ = old.Close()                  // it was only written to
		_ = pack(raw, raw+".gz", l.mode) // if it goes wrong, the plain file stays
	})
	return nil
}

// Close ends the log.
func (l *File) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.packing.Wait()
	return l.file.Close()
}

// pack compresses a file and removes it.
func pack(from, to string, mode fs.FileMode) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // only read from
	tmp := filepath.Join(filepath.Dir(to), "_tmp_"+filepath.Base(to))
	if err := Compress(in, tmp, mode); err != nil {
		return err
	}
	if err := atomicfile.Rename(tmp, to); err != nil {
		return err
	}
	return os.Remove(from)
}
