// SPDX-License-Identifier: Apache-2.0

package osuser

// This file decides who besides root may own the directories in which root works.

import (
	"os/user"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// Trust names the accounts that can already do whatever root can. The zero value names only root.
type Trust struct{ gid int }

// TrustLauncher trusts the group that may run Storm's setuid worker-launcher, if that is installed at path. The launcher gives any
// file of the machine to that group on request, so its members gain nothing from owning a directory that root uses.
func TrustLauncher(path string) Trust {
	var s unix.Stat_t
	if !filepath.IsAbs(path) || unix.Stat(path, &s) != nil || s.Uid != 0 {
		return Trust{}
	}
	if s.Mode&(unix.S_IFMT|unix.S_ISUID|unix.S_IXGRP|unix.S_IXOTH) != unix.S_IFREG|unix.S_ISUID|unix.S_IXGRP {
		return Trust{}
	}
	return Trust{gid: int(s.Gid)}
}

// Includes reports whether an account is a member of the trusted group.
func (t Trust) Includes(a *Account) bool {
	return t.gid != 0 && (a.GID == t.gid || slices.Contains(a.Groups, t.gid))
}

func (t Trust) includesID(uid uint32) bool {
	if uid == 0 || t.gid == 0 {
		return uid == 0
	}
	u, groups, err := find(strconv.Itoa(int(uid)), user.LookupId)
	return err == nil && slices.Contains(append(groups, u.Gid), strconv.Itoa(t.gid))
}

// othersWrite reports whether a file's mode lets accounts write that are neither its owner nor trusted.
func (t Trust) othersWrite(s *unix.Stat_t) bool {
	return s.Mode&0o002 != 0 || s.Mode&0o020 != 0 && (t.gid == 0 || int(s.Gid) != t.gid)
}
