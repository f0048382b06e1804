// SPDX-License-Identifier: Apache-2.0

package osuser

// This file makes the three kinds of directories: root's, root's that one user may read, and a user's own.

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// RootDir makes a directory unless it is there, and refuses one that an untrusted account could write into or exchange.
func (t Trust) RootDir(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return t.onlyRoots(dir, false)
}

// CheckRootDir reports why RootDir would refuse a directory, and creates nothing.
func (t Trust) CheckRootDir(dir string) error {
	for path := dir; ; path = filepath.Dir(path) {
		if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) || path == filepath.Dir(path) {
			return t.onlyRoots(path, path != dir)
		}
	}
}

// onlyRoots looks at each step of a path. One that is only passed through may be like /tmp, where nobody can touch what is not his.
func (t Trust) onlyRoots(path string, passed bool) error {
	parent := filepath.Dir(path)
	if parent != path {
		if err := t.onlyRoots(parent, true); err != nil {
			return err
		}
	}
	var s unix.Stat_t
	switch err := unix.Lstat(path, &s); {
	case err != nil:
		return fmt.Errorf("inspect %s: %w", path, err)
	case !t.includesID(s.Uid):
		return fmt.Errorf("%s belongs to user %d, not to root or to a user who may run Storm's worker-launcher", path, s.Uid)
	case s.Mode&unix.S_IFMT == unix.S_IFLNK:
		target, err := os.Readlink(path)
		from, err2 := filepath.EvalSymlinks(parent)
		if err := errors.Join(err, err2); err != nil {
			return err
		}
		if filepath.IsAbs(target) {
			from = "/"
		}
		return t.onlyRoots(filepath.Join(from, target), passed)
	case t.othersWrite(&s) && (!passed || s.Mode&unix.S_ISVTX == 0):
		return fmt.Errorf("others than root may write into %s", path)
	}
	return nil
}

// Give makes a directory that is the user's alone, in one of root's. From then on its inside is for Do, and for os.RemoveAll, which follows no link.
func (a *Account) Give(dir string) error {
	if a == nil {
		return os.MkdirAll(dir, 0o755)
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	var s unix.Stat_t
	switch err := unix.Lstat(dir, &s); {
	case err != nil:
		return fmt.Errorf("inspect %s: %w", dir, err)
	case s.Mode&unix.S_IFMT != unix.S_IFDIR:
		return fmt.Errorf("%s is not a directory", dir)
	case int(s.Uid) == a.UID:
		return nil
	case s.Uid != 0:
		return fmt.Errorf("%s belongs to user %d, not to %s", dir, s.Uid, a.Name)
	}
	return errors.Join(os.Chmod(dir, 0o700), os.Lchown(dir, a.UID, a.GID))
}

// Admit lets the user, and nobody else, read in a directory that stays root's. That takes an access control list: his group may be that of others too.
func (a *Account) Admit(dir string) error {
	if a == nil {
		return nil
	}
	const version, owner, named, group, mask, others, noID = 2, 0x01, 0x02, 0x04, 0x10, 0x20, math.MaxUint32 // linux/posix_acl.h
	list, err := binary.Append(binary.LittleEndian.AppendUint32(nil, version), binary.LittleEndian, []struct {
		Tag, Rights uint16
		ID          uint32
	}{{owner, 7, noID}, {named, 5, uint32(a.UID)}, {group, 0, noID}, {mask, 5, noID}, {others, 0, noID}})
	if err == nil {
		err = unix.Lsetxattr(dir, "system.posix_acl_access", list, 0)
	}
	if err != nil {
		return fmt.Errorf("open %s to user %s by an access control list: %w", dir, a.Name, err)
	}
	return nil
}
