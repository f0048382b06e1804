// SPDX-License-Identifier: Apache-2.0

package container

// This file chooses the directory of class-data archives.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"
)

// archiveDir returns a directory in the user's cache, so that supervisors share their archives. If other users could write
// there, or this user cannot, it returns one in the supervisor's own directory.
func archiveDir(cfg Config, log *zap.Logger) string {
	if cfg.CacheDir == "" || cfg.Users != nil { // root's cache is closed to others
		return cfg.Layout.ClassData()
	}
	dir := filepath.Join(cfg.CacheDir, "gust", "class-data")
	err := trusted(dir)
	if err == nil {
		err = os.MkdirAll(dir, 0o750)
	}
	found := dir
	if err == nil { // the resolved path stays valid even if somebody changes the links
		found, err = filepath.EvalSymlinks(dir)
	}
	if err == nil {
		err = errors.Join(trusted(found), unix.Access(found, unix.W_OK))
	}
	if err != nil {
		log.Info("class-data archives are not shared with other supervisors", zap.String("dir", dir), zap.Error(err))
		return cfg.Layout.ClassData()
	}
	return found
}

// trusted refuses a directory in which other users could put an archive of theirs, because workers execute its content. One
// that does not exist yet is judged by its nearest existing parent.
func trusted(dir string) error {
	found, err := filepath.EvalSymlinks(dir)
	if errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		return trusted(filepath.Dir(dir))
	}
	if err != nil {
		return err
	}
	for path := found; ; path = filepath.Dir(path) {
		var s unix.Stat_t
		if err := unix.Stat(path, &s); err != nil {
			return fmt.Errorf("inspect %s: %w", path, err)
		}
		if s.Uid != 0 && int(s.Uid) != os.Geteuid() {
			return fmt.Errorf("%s belongs to another user", path)
		}
		// In a directory like /tmp others cannot touch what is not theirs, but they can add to it.
		if s.Mode&0o022 != 0 && (path == found || s.Mode&unix.S_ISVTX == 0) {
			return fmt.Errorf("others may write into %s", path)
		}
		if path == filepath.Dir(path) {
			return nil
		}
	}
}
