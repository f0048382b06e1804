// SPDX-License-Identifier: Apache-2.0

// This file implements the cached value.

package filecache

import (
	"os"
	"slices"
	"sync"
	"time"
)

// isSettled reports whether a file is older than the resolution of its file system's times. A younger one can change and keep its time.
func isSettled(modified time.Time) bool {
	resolution := 20 * time.Millisecond
	if modified.Nanosecond() == 0 {
		resolution = 2 * time.Second
	}
	return time.Since(modified).Abs() > resolution
}

// Value is the result of a function that reads files. It is safe for concurrent use.
type Value[T any] struct {
	load  func() (T, error)
	paths []string

	mu    sync.Mutex
	value T             // guarded by mu
	seen  []os.FileInfo // guarded by mu: the files from which value was read; nil if it must be read again
}

// New returns a Value that load reads from the files at paths. Empty paths are ignored. It reads nothing yet.
func New[T any](load func() (T, error), paths ...string) *Value[T] {
	return &Value[T]{load: load, paths: slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return path == "" })}
}

// Get returns the value for the current content of the files. It returns an error for as long as they cannot be read, because the
// earlier value may hold a password or a certificate that has been withdrawn.
func (v *Value[T]) Get() (T, error) {
	now, settled := make([]os.FileInfo, 0, len(v.paths)), true
	for _, path := range v.paths {
		info, err := os.Stat(path)
		if err != nil { // load reports it in its own words
			settled = false
			break
		}
		now, settled = append(now, info), settled && isSettled(info.ModTime())
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.seen != nil && slices.EqualFunc(v.seen, now, same) {
		return v.value, nil
	}
	var err error
	if v.value, err = v.load(); err != nil || !settled {
		now = nil
	}
	v.seen = now
	return v.value, err
}

func same(a, b os.FileInfo) bool {
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}
