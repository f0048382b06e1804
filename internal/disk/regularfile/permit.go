// SPDX-License-Identifier: Apache-2.0

// This file sets the permissions of files that another member of this process's group may own.

package regularfile

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// Permit sets the permissions of a file or directory. Only the owner may do that, so it also accepts one that already has at least these
// permissions and that its owner shares with a group of this process. Kubernetes leaves a volume so when a pod's user id changes.
func Permit(path string, mode fs.FileMode) error {
	refusal := os.Chmod(path, mode)
	if !errors.Is(refusal, fs.ErrPermission) {
		return refusal
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.Mode()&mode != mode || !isShared(info) {
		return refusal
	}
	return nil
}

// isShared reports whether a group of this process may write to a file.
func isShared(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok || info.Mode()&0o020 == 0 {
		return false
	}
	groups, _ := os.Getgroups() // Without them, only the process's own group counts.
	return int(stat.Gid) == os.Getegid() || slices.Contains(groups, int(stat.Gid))
}
