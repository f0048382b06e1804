// SPDX-License-Identifier: Apache-2.0

package files

// This file finds the file of a split that has been rotated since it was listed, or since a checkpoint recorded its position.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/dataflow"
)

var errReplaced = errors.New("it was replaced before it was read")

// locate returns the path that has the file v now. at says how far it has been read. verified says that this part has been compared.
func (s *source[T]) locate(v version, at position) (path string, verified bool, err error) {
	info, missing := os.Stat(v.path)
	if missing != nil && !errors.Is(missing, fs.ErrNotExist) {
		return "", false, missing
	}
	begun := at.Place.Offset > 0
	if missing == nil {
		if begun && stampOf(info) == at.stamp() || !begun && (!v.exact || stampOf(info) == v.stamp) {
			return v.path, false, nil
		}
		if same, err := s.holds(v.path, info, v, at); same || err != nil {
			return v.path, begun, err
		}
	}
	switch path, err = s.search(v, at); {
	case path != "" || err != nil:
		return path, begun, err
	case missing != nil:
		return "", false, fmt.Errorf("the file was removed before it was read to its end, or is missing on this machine: %w", missing)
	case !begun:
		return "", false, errReplaced
	}
	return "", false, dataflow.Halt(fmt.Errorf("%w: its first %d lines are not those that were read; it had %d bytes, and now has %d",
		errChanged, at.Place.Lines, at.Size, info.Size()))
}

// holds reports whether the file at a path has the head of v, and begins with what was read of it.
func (s *source[T]) holds(path string, info fs.FileInfo, v version, at position) (bool, error) {
	if v.exact {
		if found, err := s.versionAt(path, info); err != nil || found.head != v.head || at.Place.Offset == 0 && found.differs(v) {
			return false, err
		}
	}
	if at.Place.Offset == 0 {
		return v.exact, nil
	}
	return s.begins(path, at.Place)
}

// search returns another path that holds the file v, or "". It also looks at the names beside v's that the source's pattern leaves out.
func (s *source[T]) search(v version, at position) (string, error) {
	last := v.stamp
	if at.Place.Offset > 0 {
		last = at.stamp()
	}
	// Whoever reads a path reports its errors.
	found, _ := list(context.Background(), s.path, true)
	beside, _ := os.ReadDir(filepath.Dir(v.path))
	if found == nil {
		found = map[string]fs.FileInfo{}
	}
	for _, entry := range beside {
		path := filepath.Join(filepath.Dir(v.path), entry.Name())
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			found[path] = info
		}
	}
	maps.DeleteFunc(found, func(path string, info fs.FileInfo) bool {
		now := stampOf(info)
		renamed := now == last || now.modified == last.modified && strings.HasSuffix(path, ".gz")
		rotated := now.modified >= last.modified && slices.Contains(stemsOf(path), stemOf(v.path))
		fits := renamed || rotated
		// The output of a job that copies a file has that file's text, and may be written within the same tick of the clock.
		return path == v.path || !fits || s.isOutput(path)
	})
	oldestFirst := func(a, b string) int {
		return cmp.Or(found[a].ModTime().Compare(found[b].ModTime()), strings.Compare(a, b))
	}
	for _, path := range slices.SortedFunc(maps.Keys(found), oldestFirst) {
		same, err := s.holds(path, found[path], v, at)
		if _, passing := errors.AsType[*fs.PathError](err); passing && !errors.Is(err, fs.ErrPermission) {
			return "", err
		}
		if same {
			return path, nil
		}
	}
	return "", nil
}
