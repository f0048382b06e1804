// SPDX-License-Identifier: Apache-2.0

// This file keeps the content of a keytab or a ticket cache up to date.

package kerberos

import (
	"crypto/sha256"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// settleTime is how old a file must be for its modification time to reveal the next change.
const settleTime = 2 * time.Second

// watched is the parsed content of a file. Each use costs one stat call.
type watched[T any] struct {
	path  string
	parse func([]byte) (*T, error)

	mu    sync.Mutex
	info  os.FileInfo       // nil until the file has settled; guarded by mu
	sum   [sha256.Size]byte // guarded by mu
	value *T                // guarded by mu
}

// get returns the same pointer for as long as the content stays the same. A file that has become unreadable is an error, so removing
// it takes effect.
func (w *watched[T]) get() (*T, error) {
	info, err := os.Stat(w.path)
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.info != nil && os.SameFile(info, w.info) && info.Size() == w.info.Size() && info.ModTime().Equal(w.info.ModTime()) {
		return w.value, nil
	}
	w.info = nil
	settled := time.Since(info.ModTime()).Abs() > settleTime
	data, err := regularfile.ReadAtMost(w.path, maxFileBytes)
	if err != nil {
		return nil, err
	}
	if sum := sha256.Sum256(data); sum != w.sum {
		value, err := w.parse(data)
		if err != nil {
			return nil, fmt.Errorf("%s %w", w.path, err)
		}
		w.value, w.sum = value, sum
	}
	if settled {
		w.info = info
	}
	return w.value, nil
}
