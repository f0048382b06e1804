// SPDX-License-Identifier: Apache-2.0

package localizer

// This file unpacks jars, zips and tars. Archives are untrusted, so nothing outside the target directory is read or written, and the size and
// the number of entries are bounded.

import (
	"archive/tar"
	"archive/zip"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/localstate"
)

// errRefused marks an archive that must not be unpacked; trying again would not help.
var errRefused = errors.New("archive refused")

type limits struct {
	bytes   int64
	entries int
}

// formatOf returns the archive format that a blob's key implies: "zip", "tar", "tgz", or "" if the blob is not unpacked.
func formatOf(key string) string {
	key = strings.ToLower(key)
	for _, e := range []struct{ ending, format string }{
		{"jar", "zip"}, {"zip", "zip"}, {"tar", "tar"}, {"tgz", "tgz"}, {"tar.gz", "tgz"}, {"tar_gz", "tgz"},
	} {
		if strings.HasSuffix(key, "."+e.ending) || strings.HasSuffix(key, "_"+e.ending) {
			return e.format
		}
	}
	return ""
}

// unpackArchive unpacks file into the new directory dir.
func unpackArchive(file, format, dir string, limits limits) error {
	if format == "zip" {
		return unpackZip(file, "", dir, limits)
	}
	f, err := regularfile.Open(file)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // only read
	var r io.Reader = f
	if format == "tgz" {
		z, err := gzip.NewReader(f)
		if err != nil {
			return fmt.Errorf("%w: its key says that it is a gzipped tar file: %w", errRefused, err)
		}
		r = z
	}
	return unpackTar(r, dir, limits)
}

// unpackResources unpacks a jar's entries below resources/ into the new directory dir, which is created even if there are none.
func unpackResources(jar, dir string, limits limits) error {
	return unpackZip(jar, localstate.Resources+"/", dir, limits)
}

// sink is the directory being unpacked into.
type sink struct {
	root   *os.Root
	limits limits
	// entries and bytes count what has been unpacked.
	entries int
	bytes   int64
}

func newSink(dir string, limits limits) (*sink, error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	return &sink{root: root, limits: limits}, nil
}

// close ends the unpacking, and returns err if there was one.
func (s *sink) close(err error) error { return cmp.Or(err, s.root.Close()) }

// enter checks an entry's name and makes its directory. It returns "" for the directory itself.
func (s *sink) enter(name string) (string, error) {
	if s.entries++; s.entries > s.limits.entries {
		return "", fmt.Errorf("%w: it has more than %d entries", errRefused, s.limits.entries)
	}
	// A backslash is an ordinary character in a name, but an archive from Windows may mean a separator by it.
	if path.IsAbs(name) || slices.Contains(strings.Split(strings.ReplaceAll(name, `\`, "/"), "/"), "..") {
		return "", fmt.Errorf("%w: entry %q leads out of the archive's directory", errRefused, name)
	}
	if slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool { return len(part) > 255 || strings.Contains(part, "\x00") }) {
		return "", fmt.Errorf("%w: the name of entry %.300q is too long or has a NUL byte", errRefused, name)
	}
	name = path.Clean(name)
	if name == "." {
		return "", nil
	}
	if err := s.mkdir(path.Dir(name)); err != nil {
		return "", fmt.Errorf("entry %s: %w", name, err)
	}
	return name, nil
}

// file writes one file. A file or link of that name is removed first (some jars hold a name twice, and the last one
// counts), so that no entry writes through an earlier one.
func (s *sink) file(name string, mode fs.FileMode, r io.Reader) (err error) {
	perm := fs.FileMode(0o644)
	if mode&0o111 != 0 {
		perm = 0o755
	}
	if err := s.clear(name); err != nil {
		return err
	}
	f, err := s.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, perm)
	if err != nil {
		return fmt.Errorf("entry %s: %w", name, err)
	}
	defer func() { err = cmp.Or(err, f.Close()) }()
	if err := f.Chmod(perm); err != nil {
		return err
	}
	n, err := io.Copy(f, io.LimitReader(r, s.limits.bytes-s.bytes+1))
	if err != nil {
		return fmt.Errorf("entry %s: %w", name, err)
	}
	if s.bytes += n; s.bytes > s.limits.bytes {
		return fmt.Errorf("%w: it unpacks to more than %d bytes", errRefused, s.limits.bytes)
	}
	return nil
}

func (s *sink) mkdir(name string) error {
	err := s.root.MkdirAll(name, 0o755)
	if err == nil || errors.Is(err, syscall.ENOSPC) { // a full disk is not the archive's fault, and is tried again
		return err
	}
	return fmt.Errorf("%w: %s is a file, or a link that leads out of the archive: %w", errRefused, name, err)
}

// unpackZip unpacks the entries whose names begin with prefix, without it.
func unpackZip(file, prefix, dir string, limits limits) error {
	z, err := zip.OpenReader(file)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // names are checked below
		return fmt.Errorf("%w: %w", errRefused, err)
	}
	defer z.Close() //nolint:errcheck // only read
	s, err := newSink(dir, limits)
	if err != nil {
		return err
	}
	for _, entry := range z.File {
		name, ok := strings.CutPrefix(entry.Name, prefix)
		if !ok || name == "" {
			continue
		}
		if err = s.zipEntry(name, entry); err != nil {
			break
		}
	}
	return s.close(err)
}

func (s *sink) zipEntry(name string, entry *zip.File) error {
	isDir := strings.HasSuffix(name, "/")
	name, err := s.enter(name)
	if err != nil || name == "" {
		return err
	}
	if isDir {
		return s.mkdir(name)
	}
	// As in Storm, links and devices become plain files with the entry's content.
	r, err := entry.Open()
	if err != nil {
		return fmt.Errorf("entry %s: %w", name, err)
	}
	err = s.file(name, entry.Mode(), r)
	return cmp.Or(err, r.Close())
}

func unpackTar(r io.Reader, dir string, limits limits) error {
	s, err := newSink(dir, limits)
	if err != nil {
		return err
	}
	t := tar.NewReader(r)
	for {
		var entry *tar.Header
		entry, err = t.Next()
		if errors.Is(err, io.EOF) {
			return s.close(nil)
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) { // names are checked below
			return s.close(fmt.Errorf("%w: %w", errRefused, err))
		}
		if err = s.tarEntry(entry, t); err != nil {
			return s.close(err)
		}
	}
}

func (s *sink) tarEntry(entry *tar.Header, r io.Reader) error {
	switch entry.Typeflag {
	case tar.TypeXGlobalHeader:
		return nil
	case tar.TypeReg, tar.TypeGNUSparse, tar.TypeDir, tar.TypeSymlink, tar.TypeLink:
	default:
		return fmt.Errorf("%w: entry %s is not a file, a directory or a link (tar type %q)", errRefused, entry.Name, entry.Typeflag)
	}
	name, err := s.enter(entry.Name)
	if err != nil || name == "" {
		return err
	}
	switch entry.Typeflag {
	case tar.TypeDir:
		return s.mkdir(name)
	case tar.TypeSymlink:
		return s.symlink(name, entry.Linkname)
	case tar.TypeLink:
		return s.hardLink(name, entry.Linkname)
	default:
		return s.file(name, fs.FileMode(entry.Mode)&0o777, r)
	}
}

// symlink makes a link with any target. No later entry is written through one that leads outside, because root refuses that.
func (s *sink) symlink(name, target string) error {
	if err := s.clear(name); err != nil {
		return err
	}
	if err := s.root.Symlink(target, name); err != nil {
		return fmt.Errorf("%w: link %s: %w", errRefused, name, err)
	}
	return nil
}

// clear removes a file or link that an earlier entry of the same name has left.
func (s *sink) clear(name string) error {
	if info, err := s.root.Lstat(name); err == nil && !info.IsDir() {
		return s.root.Remove(name)
	}
	return nil
}

func (s *sink) hardLink(name, target string) error {
	info, err := s.root.Lstat(path.Clean(target))
	if err != nil || !info.Mode().IsRegular() {
		return fmt.Errorf("%w: link %s leads to %q, which is not a file in the archive", errRefused, name, target)
	}
	if err := s.root.Link(path.Clean(target), name); err != nil {
		return fmt.Errorf("%w: link %s: %w", errRefused, name, err)
	}
	return nil
}
