// SPDX-License-Identifier: Apache-2.0

package localizer

// This file lays out an owner's blob: <key>.<version>, a line of text in <key>.version, and the link <key>.current.
// An unpacked archive also has <key>.inventory, which lists its files with their checksums.

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/localstate"
)

const currentSuffix = ".current"

type userPlace struct {
	dir      string // files or archives of the owner
	owner    string
	key      string
	unpack   bool
	tmp      string
	limits   limits
	readable fs.FileMode // see Config.readable
}

func newUserPlace(layout localstate.Layout, owner, key string, unpack bool) *userPlace {
	dir := layout.UserFiles(owner)
	if unpack {
		dir = layout.UserArchives(owner)
	}
	return &userPlace{dir: dir, owner: owner, key: key, unpack: unpack, tmp: layout.Tmp()}
}

func (p *userPlace) id() string { return filepath.Join(p.dir, p.key) }

// current is the link that always leads to the newest version.
func (p *userPlace) current() string { return p.id() + currentSuffix }

func (p *userPlace) versionFile() string { return p.id() + localstate.VersionSuffix }

func (p *userPlace) inventoryFile() string { return p.id() + ".inventory" }

func (p *userPlace) data(version int64) string {
	return p.id() + "." + strconv.FormatInt(version, 10)
}

// version trusts the link and not the .version file: a crash between the two leaves the link, and with it the running
// workers, at the old version, which is complete.
func (p *userPlace) version() (int64, bool) {
	target, err := os.Readlink(p.current())
	if err != nil || !exists(p.current()) {
		return 0, false
	}
	number, ok := strings.CutPrefix(filepath.Base(target), p.key+".")
	if !ok {
		return 0, false
	}
	version, err := strconv.ParseInt(number, 10, 64)
	return version, err == nil
}

func (p *userPlace) isArchive() bool { return p.unpack && formatOf(p.key) != "" }

// suspect does not look into an archive, which may have a hundred thousand files.
func (p *userPlace) suspect() bool {
	_, ok := p.version()
	return !ok
}

func (p *userPlace) verify(_ context.Context, want expected, _ *zap.Logger) error {
	if !p.isArchive() {
		return want.check(p.data(want.version))
	}
	inventory, err := regularfile.ReadFile(p.inventoryFile())
	if errors.Is(err, fs.ErrNotExist) {
		return nil // Storm's supervisor and earlier releases write none
	}
	if err != nil {
		return err
	}
	return checkInventory(p.data(want.version), want.version, inventory)
}

func (p *userPlace) stage(s *staged) (err error) {
	if !p.isArchive() {
		return nil
	}
	s.dir = localstate.TempName(p.tmp, "archive")
	if err := unpackArchive(s.file, formatOf(p.key), s.dir, p.limits); err != nil {
		return err
	}
	if s.inventory, err = takeInventory(s.dir, s.version); err != nil {
		return err
	}
	if err := syncTree(s.dir); err != nil {
		return err
	}
	if err := os.Remove(s.file); err != nil {
		return err
	}
	s.file = ""
	return nil
}

func (p *userPlace) commit(s *staged) error {
	// The owner's directory is closed to other users.
	if err := os.MkdirAll(p.dir, 0o700); err != nil {
		return err
	}
	data := p.data(s.version)
	if s.dir != "" {
		if err := replaceDir(p.tmp, s.dir, data); err != nil {
			return err
		}
		s.dir = ""
		if err := localstate.WriteFile(p.inventoryFile(), s.inventory, 0o600); err != nil {
			return err
		}
	} else {
		if err := os.Chmod(s.file, 0o600|p.readable); err != nil {
			return err
		}
		if err := removeIfDir(p.tmp, data); err != nil {
			return err
		}
		if err := os.Rename(s.file, data); err != nil {
			return err
		}
		s.file = ""
	}
	if err := regularfile.SyncDir(p.dir); err != nil {
		return err
	}
	line := append(strconv.AppendInt(nil, s.version, 10), '\n')
	if err := localstate.WriteFile(p.versionFile(), line, 0o600|p.readable); err != nil {
		return err
	}
	if err := replaceLink(p.tmp, data, p.current()); err != nil {
		return err
	}
	return regularfile.SyncDir(p.dir)
}

// removeIfDir clears the way for a file where a directory of the same name is left from a blob of another kind.
func removeIfDir(tmp, path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && !info.IsDir()) {
		return nil
	}
	if err != nil {
		return err
	}
	old := localstate.TempName(tmp, "old")
	if err := os.Rename(path, old); err != nil {
		return err
	}
	return os.RemoveAll(old)
}
