// SPDX-License-Identifier: Apache-2.0

package localizer

// This file lays out the three blobs of a topology: <name> beside <name>.version, and for the jar its resources
// directory.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/localstate"
)

type topologyPlace struct {
	dir      string // the topology's directory
	name     string
	tmp      string
	limits   limits
	readable fs.FileMode // see Config.readable
	// shipped are the names of the jar's resources that are not empty; nil until suspect needs them.
	shipped []string
}

func newTopologyPlace(cfg Config, topologyID, name string) *topologyPlace {
	return &topologyPlace{
		dir: cfg.Layout.Topology(topologyID), name: name, tmp: cfg.Layout.Tmp(), readable: cfg.readable(),
		limits: limits{bytes: cfg.MaxUnpackedBytes, entries: cfg.MaxUnpackedEntries},
	}
}

func (p *topologyPlace) id() string { return filepath.Join(p.dir, p.name) }

func (p *topologyPlace) versionFile() string { return p.id() + localstate.VersionSuffix }

func (p *topologyPlace) resources() string { return filepath.Join(p.dir, localstate.Resources) }

func (p *topologyPlace) version() (int64, bool) {
	version, ok := readVersionFile(p.versionFile())
	ok = ok && exists(p.id())
	if p.name == localstate.TopologyJar {
		ok = ok && exists(p.resources())
	}
	return version, ok
}

func (p *topologyPlace) suspect() bool {
	if _, ok := p.version(); !ok || !hasContent(p.id()) {
		return true
	}
	if p.name == localstate.TopologyJar && p.shipped == nil {
		var err error
		if p.shipped, err = resourceNames(p.id()); err != nil {
			return true
		}
	}
	return slices.ContainsFunc(p.shipped, func(name string) bool { return !exists(filepath.Join(p.resources(), name)) })
}

// restoreResources repairs the resources in place. The version file is as old as their unpacking.
func (p *topologyPlace) restoreResources(log *zap.Logger) error {
	info, err := os.Stat(p.versionFile())
	if err != nil {
		return err
	}
	return restoreResources(p.id(), p.resources(), info.ModTime(), p.limits, log)
}

// hasResourcesOf reports whether the resources are those of a version of the jar, which is fetched again only because it is damaged.
func (p *topologyPlace) hasResourcesOf(version int64) bool {
	known, ok := readVersionFile(p.versionFile())
	return ok && known == version && p.name == localstate.TopologyJar && exists(p.resources())
}

func (p *topologyPlace) verify(ctx context.Context, want expected, log *zap.Logger) error {
	err := want.check(p.id())
	switch {
	case err != nil:
	case p.name == localstate.TopologyJar:
		err = p.restoreResources(log)
	case want.isChecksum:
	case p.name == localstate.TopologyConf: // gzip has a checksum of its own
		_, err = localstate.ReadConf(p.dir)
	default:
		_, err = localstate.ReadCode(ctx, p.dir)
	}
	return err
}

func (p *topologyPlace) stage(s *staged) error {
	if p.name != localstate.TopologyJar {
		return nil
	}
	s.dir = localstate.TempName(p.tmp, "resources")
	if err := unpackResources(s.file, s.dir, p.limits); err != nil {
		return err
	}
	return syncTree(s.dir)
}

// commit removes the version file first and writes it last, so that after a crash in between the blob counts as missing.
func (p *topologyPlace) commit(s *staged) error {
	p.shipped = nil
	if err := os.MkdirAll(p.dir, 0o750); err != nil {
		return err
	}
	if p.hasResourcesOf(s.version) {
		if err := p.install(s); err != nil {
			return err
		}
		return p.restoreResources(zap.NewNop()) // The damage of the jar has been logged.
	}
	if err := os.Remove(p.versionFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if s.dir != "" {
		if err := replaceDir(p.tmp, s.dir, p.resources()); err != nil {
			return err
		}
		s.dir = ""
	}
	if err := p.install(s); err != nil {
		return err
	}
	return localstate.WriteFile(p.versionFile(), strconv.AppendInt(nil, s.version, 10), 0o640)
}

// install moves the downloaded file into its place.
func (p *topologyPlace) install(s *staged) error {
	// The conf holds the topology's ZooKeeper password; code may hold whatever its author put into it.
	mode := fs.FileMode(0o600)
	if p.name == localstate.TopologyJar {
		mode = 0o640
	}
	if err := os.Chmod(s.file, mode|p.readable); err != nil {
		return err
	}
	if err := os.Rename(s.file, p.id()); err != nil {
		return err
	}
	s.file = ""
	return regularfile.SyncDir(p.dir)
}

// replaceDir puts the directory from in the place of to. The old directory is moved away first, as directories cannot be
// replaced.
func replaceDir(tmp, from, to string) error {
	old := localstate.TempName(tmp, "old")
	err := os.Rename(to, old)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	moved := err == nil
	if err := os.Rename(from, to); err != nil {
		return err
	}
	if moved {
		return os.RemoveAll(old)
	}
	return nil
}

// readVersionFile reads a decimal version. Storm writes some with a line end and some without. An invalid file counts as missing.
func readVersionFile(path string) (int64, bool) {
	info, err := os.Stat(path)
	if err != nil || info.Size() > 64 {
		return 0, false
	}
	text, err := regularfile.ReadFile(path)
	if err != nil {
		return 0, false
	}
	version, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	return version, err == nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// replaceLink makes path a symbolic link to target, in one step. Anything but a link at path is an error.
func replaceLink(tmp, target, path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case info.Mode()&fs.ModeSymlink == 0:
		return fmt.Errorf("link to %s: %s exists and is not a link", target, path)
	default:
		if now, err := os.Readlink(path); err == nil && now == target {
			return nil
		}
	}
	return atomicfile.Symlink(path, localstate.TempName(tmp, "link"), target)
}
