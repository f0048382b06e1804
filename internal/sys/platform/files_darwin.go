// SPDX-License-Identifier: Apache-2.0

package platform

// This file allocates, writes and syncs files on macOS.

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Allocate extends a file to at least size bytes. A full disk shows only when they are written.
func Allocate(f *os.File, size int64) error {
	info, err := f.Stat()
	if err != nil || info.Size() >= size {
		return err
	}
	return f.Truncate(size)
}

// FillHole does nothing, because macOS cannot allocate a range in the middle of a file.
func FillHole(*os.File, int64, int64) error { return nil }

// PunchHole frees a range of a file, which then reads as zeros.
func PunchHole(f *os.File, offset, length int64) error {
	// struct fpunchhole has its offset and length where struct fstore has them.
	return retry(func() error {
		return unix.FcntlFstore(f.Fd(), unix.F_PUNCHHOLE, &unix.Fstore_t{Offset: offset, Length: length})
	})
}

// Populate does nothing; pages are mapped when they are touched.
func Populate([]byte) {}

// Uncache does nothing; the system decides what it caches.
func Uncache(*os.File, int64, int64) {}

// ReadAhead does nothing; the system decides what it caches.
func ReadAhead(*os.File, int64, int64) {}

// WritePieces writes the first of the pieces at an offset.
func WritePieces(f *os.File, pieces [][]byte, offset int64) (int, error) {
	return f.WriteAt(pieces[0], offset)
}

// SyncData makes a file durable.
func SyncData(f *os.File) error { return f.Sync() }

// SyncFileSystem writes out all file systems, and then flushes the cache of the drive that holds f.
func SyncFileSystem(f *os.File) error { return errors.Join(unix.Sync(), f.Sync()) }

// Birth returns a file's inode number and when it was created. Together they identify it even if the number is used again.
func Birth(f *os.File) (inode uint64, born time.Time, err error) {
	var stat unix.Stat_t
	err = unix.Fstat(int(f.Fd()), &stat)
	return stat.Ino, time.Unix(stat.Btim.Unix()), err
}

// ReadOnly reports whether a file system is mounted read-only.
func ReadOnly(stat *unix.Statfs_t) bool { return stat.Flags&unix.MNT_RDONLY != 0 }

// SharedMemory returns the directory for files that processes map to share memory.
func SharedMemory() string { return "/tmp" }

// AvoidableDisk reports false, because macOS has no file system in memory that an ordinary user could choose.
func AvoidableDisk(string) bool { return false }

// AnonymousFile creates a temporary file without a path.
func AnonymousFile(name string) (*os.File, error) {
	f, err := os.CreateTemp("", name)
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// BootID returns a text that changes whenever the kernel starts.
func BootID() (string, error) { return unix.Sysctl("kern.bootsessionuuid") }

// InMemory reports false, because the tables are on a disk on macOS.
func InMemory(*unix.Statfs_t) bool { return false }

// MountID returns 0, because macOS does not number its mounts.
func MountID(*os.File) uint64 { return 0 }
