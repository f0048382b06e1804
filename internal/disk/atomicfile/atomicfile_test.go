// SPDX-License-Identifier: Apache-2.0

// This file tests what a replacement leaves behind. The stores that use the package test it under power loss.

package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func setUp(t *testing.T) (path, tmp string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "file")
	if err := Write(path, path+".new", 0o600, []byte("old")); err != nil {
		t.Fatal(err)
	}
	return path, path + ".new"
}

func check(t *testing.T, path, tmp, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s has %q (%v), want %q", path, got, err, want)
	}
	if _, err := os.Lstat(tmp); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the temporary file is left: %v", err)
	}
}

func TestFailedWriteKeepsTheOldFile(t *testing.T) {
	path, tmp := setUp(t)
	err := Replace(path, tmp, 0o600, func(f *os.File) error {
		_, err := f.WriteString("half")
		return errors.Join(err, syscall.ENOSPC)
	})
	if !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("error %v, want ENOSPC", err)
	}
	check(t, path, tmp, "old")
}

func TestFailedRenameRemovesTheTemporaryFile(t *testing.T) {
	path, tmp := setUp(t)
	if err := Write(filepath.Dir(path), tmp, 0o600, nil); err == nil {
		t.Error("a directory was replaced")
	}
	check(t, path, tmp, "old")
}

func TestLeftoverIsNotWrittenThrough(t *testing.T) {
	path, tmp := setUp(t)
	other, _ := setUp(t)
	if err := errors.Join(os.Symlink(other, tmp), Write(path, tmp, 0o600, []byte("new"))); err != nil {
		t.Fatal(err)
	}
	check(t, path, tmp, "new")
	check(t, other, tmp, "old")
}

func TestSymlinkReplacesALink(t *testing.T) {
	path, tmp := setUp(t)
	link := path + ".link"
	if err := errors.Join(Symlink(link, tmp, "missing"), Symlink(link, tmp, path)); err != nil {
		t.Fatal(err)
	}
	check(t, link, tmp, "old")
}
