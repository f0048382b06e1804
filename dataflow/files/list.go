// SPDX-License-Identifier: Apache-2.0

package files

// This file lists the files of a source.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

func (s *source[T]) Splits(ctx context.Context) ([]dataflow.Split, error) {
	found, err := list(ctx, s.path, s.watch > 0)
	if err != nil {
		return nil, err
	}
	s.heads.keepOnly(found)
	var splits []dataflow.Split
	listed := map[string]fs.FileInfo{}
	denied := map[string]bool{}
	for _, path := range slices.Sorted(maps.Keys(found)) {
		info := found[path]
		if s.isOutput(path) || !s.isAtRest(stampOf(info)) {
			continue
		}
		listed[path] = info
		switch own, err := s.splitsOf(path, info); {
		case s.watch > 0 && (errors.Is(err, errUnstable) || errors.Is(err, fs.ErrNotExist)): // The next listing has it, under some name.
		case errors.Is(err, fs.ErrPermission): // Without its head, no task can be chosen.
			denied[path] = false
		case errors.Is(err, errUnstable):
			return nil, fmt.Errorf("the file %s is being rewritten; files.Watch waits for such a file", path)
		case err != nil:
			return nil, err
		default:
			splits = append(splits, own...)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listed = listed
	for path := range denied {
		denied[path] = s.denied[path]
	}
	s.denied = denied
	return splits, nil
}

// ReviewListing is called by the source's task after each listing, once all tasks of the process are open.
func (r *reader[T]) ReviewListing() error {
	r.source.mu.Lock()
	defer r.source.mu.Unlock()
	r.reviewNames()
	return r.reviewDenied()
}

// reviewDenied reports the files that cannot be opened, unless they are known to have been read. It is an error unless another worker may
// have read them, and a later listing would find them if not. It needs s.mu.
func (r *reader[T]) reviewDenied() error {
	s := r.source
	for path, reported := range s.denied {
		if _, unchanged := s.latestAt(path, stampOf(s.listed[path])); unchanged || reported {
			continue
		}
		err := fmt.Errorf("open %s: %w; make it readable, or move it away if it has been read", path, fs.ErrPermission)
		if s.watch == 0 || len(s.tasks) >= r.task.Count {
			return err
		}
		s.denied[path] = true
		r.warn(fmt.Errorf("%w; event time goes on without it, so its records may be late", err))
	}
	return nil
}

// isAtRest reports whether a file is old enough. A time far in the future comes from a wrong clock, and must not keep it from being read.
func (s *source[T]) isAtRest(at stamp) bool {
	return time.Since(time.Unix(0, at.modified)).Abs() >= s.watch
}

// splitsOf returns the split of the version at a path, unless that has been begun already, and any notice to the task of an earlier file.
func (s *source[T]) splitsOf(path string, info fs.FileInfo) ([]dataflow.Split, error) {
	s.mu.Lock()
	earlier, unchanged := s.latestAt(path, stampOf(info))
	byContents := s.byContents
	s.mu.Unlock()
	switch {
	case unchanged:
		return nil, nil
	case earlier == nil && !byContents:
		return []dataflow.Split{{ID: path, Number: numberOf(path)}}, nil
	}
	v, err := s.versionAt(path, info)
	if err != nil || !s.isAtRest(v.stamp) {
		return nil, err
	}
	splits := []dataflow.Split{splitFor(v, v.head, byContents)}
	if earlier == nil {
		return splits, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if earlier.isDisplacedBy(v) {
		notice := v
		notice.displaces = earlier.head
		splits = append(splits, splitFor(notice, earlier.head, byContents))
	}
	return splits, s.checkEdit(earlier, v)
}

// splitFor returns the split of a version for the task that reads the file with a head at its path.
func splitFor(v version, head uint32, byContents bool) dataflow.Split {
	if byContents {
		return dataflow.Split{ID: v.id(), Number: uint64(head)}
	}
	return dataflow.Split{ID: v.id(), Number: numberOf(v.path)}
}

// ExcludeOutput receives the directories of the dataflow's file sinks when it is built.
func (s *source[T]) ExcludeOutput(dirs []string) { s.outputs.Store(&dirs) }

// isOutput reports whether a file has the directory and the name of the dataflow's own output.
func (s *source[T]) isOutput(path string) bool {
	if named, _ := filepath.Match("part-??????????-[0-9]*-????????????*", filepath.Base(path)); !named {
		return false
	}
	outputs := s.outputs.Load()
	if outputs == nil {
		return false
	}
	parent, err := os.Stat(filepath.Dir(path))
	return err == nil && slices.ContainsFunc(*outputs, func(dir string) bool {
		info, err := os.Stat(dir)
		return err == nil && os.SameFile(info, parent)
	})
}

// list returns the files that path names. A path that exists is never taken for a pattern.
func list(ctx context.Context, path string, watching bool) (map[string]fs.FileInfo, error) {
	found := map[string]fs.FileInfo{}
	_, err := os.Stat(path)
	switch {
	case err == nil:
		return found, collect(ctx, path, found, nil)
	case !errors.Is(err, fs.ErrNotExist) || !strings.ContainsAny(path, "*?["):
		return nil, fmt.Errorf("find the input: %w", err)
	}
	matches, err := filepath.Glob(path)
	if err != nil {
		return nil, dataflow.Halt(fmt.Errorf("the pattern %q: %w", path, err))
	}
	for _, match := range matches {
		if !hasIgnoredPart(match, path) {
			if err := collect(ctx, match, found, nil); err != nil {
				return nil, err
			}
		}
	}
	if len(found) == 0 && !watching {
		return nil, fmt.Errorf("no readable file matches %s", path)
	}
	return found, nil
}

// collect adds a file, or the files below a directory. It follows links. above has the directories that lead to path.
func collect(ctx context.Context, path string, found map[string]fs.FileInfo, above []fs.FileInfo) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if target, err := os.Readlink(path); err == nil {
			return fmt.Errorf("%s is a link to %s, which does not exist", path, target)
		}
		return nil // it was removed after its directory was read
	case err != nil:
		return fmt.Errorf("list the input: %w", err)
	case info.Mode().IsRegular():
		found[path] = info
		return nil
	case !info.IsDir():
		return fmt.Errorf("%s is not a regular file, so it could not be read again after a rollback", path)
	case slices.ContainsFunc(above, func(dir fs.FileInfo) bool { return os.SameFile(dir, info) }):
		return nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return fmt.Errorf("list the input: %w", err)
	}
	for _, entry := range entries {
		if !isIgnored(entry.Name()) {
			if err := collect(ctx, filepath.Join(path, entry.Name()), found, append(above, info)); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// isIgnored recognizes the names of hidden files, of markers such as _SUCCESS, and of files that are still being written.
func isIgnored(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_") || strings.HasPrefix(name, "~$") || strings.HasSuffix(name, "~") ||
		slices.Contains([]string{".tmp", ".part", ".crdownload"}, filepath.Ext(name))
}

// hasIgnoredPart reports whether a match has an ignored name where the pattern does not ask for one, as "*.tmp" does.
func hasIgnoredPart(match, pattern string) bool {
	names, patterns := strings.Split(match, "/"), strings.Split(pattern, "/")
	for i, name := range names[:min(len(names), len(patterns))] {
		if isIgnored(name) && !isIgnored(patterns[i]) {
			return true
		}
	}
	return false
}
