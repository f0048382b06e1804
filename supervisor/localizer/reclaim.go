// SPDX-License-Identifier: Apache-2.0

package localizer

// This file takes over the blobs that Storm's supervisor has localized for workers that run as their owners. Storm gives these
// directories to the owner, who may therefore have put anything into them, whereas root writes only to directories of its own.

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/localstate"
)

// Reclaim gives the directories of topologies and of users' blobs to root, while workers go on reading them. It removes the links that
// would mislead root. It can be repeated after a crash.
func Reclaim(layout localstate.Layout, users osuser.Users) error {
	topologies := each(layout.Topologies(), func(dir string, info fs.FileInfo) error {
		if !info.IsDir() {
			return os.Remove(dir)
		}
		_, user := users.Owner(info)
		return reclaimTopology(dir, user)
	})
	return errors.Join(topologies, each(layout.Users(), func(dir string, _ fs.FileInfo) error {
		return reclaimCache(dir, users[filepath.Base(dir)], cacheDepth)
	}))
}

func reclaimTopology(dir string, user *osuser.Account) error {
	if err := user.Reclaim(dir); err != nil {
		return err
	}
	return each(dir, func(path string, info fs.FileInfo) error {
		switch {
		case info.Name() == sharedDir && info.IsDir():
			return nil
		case info.Name() == sharedDir, reserved(info.Name()) && info.Mode()&fs.ModeSymlink != 0:
			return os.Remove(path)
		}
		return user.ReclaimEntry(path)
	})
}

// cacheDepth is the number of directories on the way to a user's blob: USER/filecache/files.
const cacheDepth = 3

// reclaimCache leaves unpacked archives to the user. Root only measures and removes those, and they may have very many files.
func reclaimCache(path string, user *osuser.Account, depth int) error {
	info, err := os.Lstat(path)
	switch {
	case err != nil:
		return err
	case depth > 0 && !info.IsDir(), info.Mode()&fs.ModeSymlink != 0 && !strings.HasSuffix(path, currentSuffix):
		return os.Remove(path)
	case !info.IsDir():
		return user.ReclaimEntry(path)
	case depth == 0:
		return nil
	}
	if err := user.Reclaim(path); err != nil {
		return err
	}
	return each(path, func(path string, _ fs.FileInfo) error { return reclaimCache(path, user, depth-1) })
}

// each visits the entries of a directory, which may be missing.
func each(dir string, visit func(path string, info fs.FileInfo) error) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		info, fault := entry.Info()
		if fault == nil {
			fault = visit(filepath.Join(dir, entry.Name()), info)
		}
		err = errors.Join(err, fault)
	}
	return err
}
