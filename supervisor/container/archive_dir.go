// SPDX-License-Identifier: Apache-2.0

package container

// This file chooses the folder of class-data archives.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"
)

// archiveDir is a folder in the user's cache folder, so that supervisors share what they make, or else, where nobody but this
// user must be able to write and somebody can, one in the supervisor's own folder.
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
	if err == nil { // by this name it stays the same folder, whoever may change the links that lead to it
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

// trusted refuses a folder in which other users could put an archive of theirs, for workers run what is in it. One that does not
// exist yet is judged by the folder that it will lie in.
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
			return fmt.Errorf("look at %s: %w", path, err)
		}
		if s.Uid != 0 && int(s.Uid) != os.Geteuid() {
			return fmt.Errorf("%s belongs to another user", path)
		}
		// In a folder like /tmp others cannot touch what is not theirs, but they can add to it.
		if s.Mode&0o022 != 0 && (path == found || s.Mode&unix.S_ISVTX == 0) {
			return fmt.Errorf("others may write into %s", path)
		}
		if path == filepath.Dir(path) {
			return nil
		}
	}
}
