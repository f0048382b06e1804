// SPDX-License-Identifier: Apache-2.0

// This file writes under a temporary name and renames.

package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// Write is Replace for content that is in memory.
func Write(path, tmp string, mode fs.FileMode, data []byte) error {
	return Replace(path, tmp, mode, func(f *os.File) error {
		_, err := f.Write(data)
		return err
	})
}

// Replace replaces the file at path with what fill writes, and returns when the new file is durable.
//
// It syncs tmp, renames it and then syncs the directory. A crash before the rename leaves the old file and perhaps a part of
// tmp. A crash after it leaves the old file or the new one, and the new one is complete because it was synced first.
func Replace(path, tmp string, mode fs.FileMode, fill func(*os.File) error) error {
	err := Stage(tmp, mode, func(f *os.File) error {
		if err := fill(f); err != nil {
			return err
		}
		return f.Sync()
	})
	if err != nil {
		return err
	}
	if err := Rename(tmp, path); err != nil {
		return err
	}
	return regularfile.SyncDir(filepath.Dir(path))
}

// Stage creates tmp, lets fill write it and closes it, without a sync. It removes a leftover of that name instead of writing
// through it. If it fails after creating tmp, it removes tmp.
func Stage(tmp string, mode fs.FileMode, fill func(*os.File) error) error {
	const flags = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	f, err := os.OpenFile(tmp, flags, mode)
	if errors.Is(err, fs.ErrExist) {
		if err = os.Remove(tmp); err == nil {
			f, err = os.OpenFile(tmp, flags, mode)
		}
	}
	if err != nil {
		return err
	}
	if err := errors.Join(fill(f), f.Close()); err != nil {
		_ = os.Remove(tmp) // the first error is the one to report
		return err
	}
	return nil
}

// Rename moves tmp to path without a sync, and removes tmp if that fails.
func Rename(tmp, path string) error {
	err := os.Rename(tmp, path)
	if err != nil {
		_ = os.Remove(tmp) // the first error is the one to report
	}
	return err
}

// Symlink makes path a symbolic link to target, without a sync. tmp must not exist.
func Symlink(path, tmp, target string) error {
	if err := os.Symlink(target, tmp); err != nil {
		return err
	}
	return Rename(tmp, path)
}
