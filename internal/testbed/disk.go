// SPDX-License-Identifier: Apache-2.0

// This file has a small disk that a test can fill.

package testbed

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// SmallDisk mounts a tmpfs of a size such as "8m" on a directory, which it makes, until the test ends. That takes root.
func SmallDisk(tb testing.TB, dir, size string) {
	tb.Helper()
	Long(tb) // "make check" may cut a test off, which would leave the disk mounted
	NeedRoot(tb, "to mount a disk")
	err := errors.Join(os.MkdirAll(dir, 0o700), syscall.Mount("gust-test", dir, "tmpfs", 0, "size="+size))
	if errors.Is(err, os.ErrPermission) {
		Missing(tb, "needs the right to mount a disk, which root lacks in an unprivileged container")
	}
	if err != nil {
		tb.Fatalf("mount a small disk: %v", err)
	}
	tb.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			tb.Error(err)
		}
	})
}

// Fill takes all room that a SmallDisk has left, and names the file that has it.
func Fill(tb testing.TB, dir string) string {
	tb.Helper()
	path := filepath.Join(dir, "filler")
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	for block := make([]byte, 1<<20); err == nil; {
		_, err = file.Write(block)
	}
	if !errors.Is(err, syscall.ENOSPC) || file.Close() != nil {
		tb.Fatalf("fill %s: %v", dir, err)
	}
	return path
}
