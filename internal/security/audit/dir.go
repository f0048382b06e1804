// SPDX-License-Identifier: Apache-2.0

// This file creates the directory that the daemons of a machine share for their audit logs.

package audit

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// makeShared creates a directory for the accounts that may write to its parent, because a supervisor may run as root and the other
// daemons as the parent's owner. Those accounts gain nothing by it, since each could have created the directory first.
//
// The directory gets its name last, so that a daemon that starts at the same time never finds it with the wrong owner. A crash before
// that leaves an empty directory with a temporary name.
func makeShared(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	parent, err := os.Stat(filepath.Dir(dir))
	if err != nil {
		return err
	}
	temporary, err := os.MkdirTemp(filepath.Dir(dir), ".audit")
	if err != nil {
		return err
	}
	if err = share(temporary, parent); err == nil {
		err = os.Rename(temporary, dir)
	}
	if err != nil {
		_ = os.Remove(temporary) // it is empty, and harmless if it stays
	}
	if errors.Is(err, fs.ErrExist) { // another daemon was faster
		return nil
	}
	return err
}

// share gives a directory its parent's owner and group as far as this process may, and opens it to those who may write to the parent.
func share(dir string, parent fs.FileInfo) error {
	f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0) // The parent's owner could have put a link here.
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // nothing was written
	mode := 0o700 | parent.Mode()&(fs.ModeSticky|fs.ModeSetgid)
	if stat, ok := parent.Sys().(*syscall.Stat_t); ok {
		if f.Chown(-1, int(stat.Gid)) == nil && parent.Mode()&0o020 != 0 {
			mode |= 0o070
		}
		_ = f.Chown(int(stat.Uid), -1) // only root may give it away
	}
	if parent.Mode()&0o002 != 0 {
		mode |= 0o077
	}
	return f.Chmod(mode)
}
