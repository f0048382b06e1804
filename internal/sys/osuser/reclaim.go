// SPDX-License-Identifier: Apache-2.0

package osuser

// This file takes directories from a user whose processes may be reading them, or changing them.
//
// Directories are taken from the top down. Once a directory is root's and closed for writing, its entries can no longer be exchanged, so
// it is safe to list them and to use their paths. The user is given read access before the owner changes, so that no read fails in
// between. The access is set once more afterwards, because until then the user could still change it.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Owner returns the number of the user who owns a file, and that user's account if it is listed.
func (u Users) Owner(info fs.FileInfo) (uid int, listed *Account) {
	uid, _ = ownerAndLinks(info)
	for _, a := range u {
		if a.UID == uid {
			return uid, a
		}
	}
	return uid, nil
}

func ownerAndLinks(info fs.FileInfo) (uid int, linked bool) {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return -1, true
	}
	return int(s.Uid), s.Nlink > 1
}

// Reclaim makes dir root's, and readable only for the user, as [Account.Admit] does. The parent of dir must be safe from the user already.
// If a is nil, a directory that was not root's becomes readable for nobody.
func (a *Account) Reclaim(dir string) error {
	info, err := os.Lstat(dir)
	if err != nil {
		return err
	}
	uid, _ := ownerAndLinks(info)
	switch {
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", dir)
	case a != nil:
		return seize(dir, func() error { return a.Admit(dir) })
	case uid != 0:
		return seize(dir, func() error { return os.Chmod(dir, 0o700) })
	}
	return seize(dir, func() error { return nil }) // An interrupted attempt has admitted the user.
}

func seize(dir string, setAccess func() error) error {
	if err := setAccess(); err != nil {
		return err
	}
	if err := os.Lchown(dir, 0, 0); err != nil {
		return err
	}
	// A default access control list would let the user write to what root creates here later.
	if err := unix.Lremovexattr(dir, "system.posix_acl_default"); err != nil && !errors.Is(err, unix.ENODATA) {
		return fmt.Errorf("remove the default access control list of %s: %w", dir, err)
	}
	return setAccess()
}

// ReclaimEntry makes an entry of a reclaimed directory root's and readable for all who can reach it, with everything below it. It follows
// no symbolic link, and removes special files and hard links to the files of others. a may be nil, and files then keep their owner.
func (a *Account) ReclaimEntry(path string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	uid, linked := ownerAndLinks(info)
	switch {
	case info.IsDir():
		return a.reclaimTree(path)
	case info.Mode()&fs.ModeSymlink != 0:
		return nil
	case info.Mode().IsRegular() && a != nil && uid == a.UID:
		mode := fs.FileMode(0o644)
		if info.Mode()&0o100 != 0 {
			mode = 0o755
		}
		return errors.Join(os.Chmod(path, mode), os.Lchown(path, 0, 0), os.Chmod(path, mode))
	case info.Mode().IsRegular() && !linked:
		return nil
	}
	return os.Remove(path)
}

func (a *Account) reclaimTree(dir string) error {
	if err := seize(dir, func() error { return os.Chmod(dir, 0o755) }); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		err = errors.Join(err, a.ReclaimEntry(filepath.Join(dir, entry.Name())))
	}
	return err
}
