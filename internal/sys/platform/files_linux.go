// SPDX-License-Identifier: Apache-2.0

package platform

// This file allocates, writes and syncs files on Linux.

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Allocate extends a file to at least size bytes, and takes the space for them.
func Allocate(f *os.File, size int64) error {
	return retry(func() error { return unix.Fallocate(int(f.Fd()), 0, 0, size) })
}

// FillHole takes the space for a range of a sparse file, so that writing it through a mapping cannot fail.
func FillHole(f *os.File, offset, length int64) error {
	return retry(func() error { return unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, offset, length) })
}

// PunchHole frees a range of a file, which then reads as zeros.
func PunchHole(f *os.File, offset, length int64) error {
	return retry(func() error {
		return unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, offset, length)
	})
}

// Populate maps the pages of a mapping in one call instead of one fault each. A failure shows when the pages are touched, or never.
func Populate(mapped []byte) { _ = unix.Madvise(mapped, unix.MADV_POPULATE_WRITE) }

// Uncache drops a range of a file from the page cache, as far as it has been written to the disk. A length of 0 means the rest of the file.
func Uncache(f *os.File, offset, length int64) {
	_ = unix.Fadvise(int(f.Fd()), offset, length, unix.FADV_DONTNEED) // It is only advice.
}

// ReadAhead begins to read a range of a file into the page cache.
func ReadAhead(f *os.File, offset, length int64) {
	_ = unix.Fadvise(int(f.Fd()), offset, length, unix.FADV_WILLNEED) // It is only advice.
}

// WritePieces writes pieces one after the other at an offset. It may write fewer bytes than it was given.
func WritePieces(f *os.File, pieces [][]byte, offset int64) (n int, err error) {
	const maxPieces = 1024 // the kernel's IOV_MAX
	err = retry(func() (err error) {
		n, err = unix.Pwritev(int(f.Fd()), pieces[:min(len(pieces), maxPieces)], offset)
		return err
	})
	return n, err
}

// SyncData makes a file's content and size durable, with no more metadata than that needs.
func SyncData(f *os.File) error {
	return retry(func() error { return unix.Fdatasync(int(f.Fd())) })
}

// SyncFileSystem makes everything durable that was written to the file system of f.
func SyncFileSystem(f *os.File) error { return unix.Syncfs(int(f.Fd())) }

// Birth returns a file's inode number and when it was created. Together they identify it even if the number is used again.
func Birth(f *os.File) (inode uint64, born time.Time, err error) {
	var stat unix.Statx_t
	err = unix.Statx(int(f.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_INO|unix.STATX_BTIME, &stat)
	return stat.Ino, time.Unix(stat.Btime.Sec, int64(stat.Btime.Nsec)), err
}

// ReadOnly reports whether a file system is mounted read-only.
func ReadOnly(stat *unix.Statfs_t) bool { return stat.Flags&unix.ST_RDONLY != 0 }

// SharedMemory returns the directory for files that processes map to share memory.
func SharedMemory() string { return "/dev/shm" }

// AvoidableDisk reports whether dir is on a disk although this system has file systems in memory.
func AvoidableDisk(dir string) bool {
	var stat unix.Statfs_t
	return unix.Statfs(dir, &stat) == nil && stat.Type != unix.TMPFS_MAGIC
}

// AnonymousFile creates a file without a path that lives in memory, outside the size limit of any mounted file system.
func AnonymousFile(name string) (*os.File, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	return os.NewFile(uintptr(fd), name), nil
}

// BootID returns a text that changes whenever the kernel starts.
func BootID() (string, error) {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return string(id), err
}

// InMemory reports whether a file system keeps its files only in memory.
func InMemory(stat *unix.Statfs_t) bool { return stat.Type == unix.TMPFS_MAGIC }

// MountID identifies the mount through which a file was opened. Before Linux 6.8, a later mount may get the same number. It is 0 if the
// kernel does not say.
func MountID(f *os.File) uint64 {
	var stat unix.Statx_t
	_ = unix.Statx(int(f.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_MNT_ID_UNIQUE, &stat)
	return stat.Mnt_id
}
