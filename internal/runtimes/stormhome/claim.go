// SPDX-License-Identifier: Apache-2.0

// This file lets one installation at a time work in a directory. It locks the directory itself, because a lock file would
// stay in the home, and could not be made in a complete home that is read-only.

package stormhome

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/sys/clock"
)

// workPrefix begins the name of an installation's temporary directory inside the home.
const workPrefix = markName + ".part"

func isWork(name string) bool { return strings.HasPrefix(name, workPrefix) }

// claimed is a directory that this process has locked.
type claimed struct {
	file *os.File
	made []string // the directories that did not exist, from the innermost outwards
}

// claim makes a directory if necessary and locks it. It calls waits once if another process has the lock.
func claim(ctx context.Context, dir string, waits func()) (*claimed, error) {
	waits = sync.OnceFunc(waits)
	for {
		c := &claimed{}
		for missing := dir; !exists(missing) && missing != filepath.Dir(missing); missing = filepath.Dir(missing) {
			c.made = append(c.made, missing)
		}
		err := c.try(dir)
		switch {
		case err == nil:
			return c, nil
		case errors.Is(err, unix.EWOULDBLOCK):
			waits()
		default:
			c.removeEmpty()
			return nil, err
		}
		if err := clock.Wait(ctx, 100*time.Millisecond); err != nil {
			return nil, fmt.Errorf("interrupted while another process was laying out %s: %w", dir, err)
		}
	}
}

// try fails with EWOULDBLOCK if another installation has the directory, or has just failed and removed it.
func (c *claimed) try(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	file, err := os.Open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return unix.EWOULDBLOCK
	}
	if err != nil {
		return err
	}
	locked := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	opened, err := file.Stat()
	now, gone := os.Stat(dir)
	if errors.Is(locked, unix.EWOULDBLOCK) || err != nil || gone != nil || !os.SameFile(opened, now) {
		_ = file.Close() // only read from
		return unix.EWOULDBLOCK
	}
	c.file = file
	if locked != nil {
		// NFS cannot lock a directory. Each installation has its own temporary directory there, and only renames.
		return nil //nolint:nilerr // see above
	}
	names, _ := file.Readdirnames(0) // leftovers of a killed installation only waste space
	for _, name := range names {
		if isWork(name) {
			_ = os.RemoveAll(filepath.Join(dir, name))
		}
	}
	return nil
}

// release unlocks the directory, and removes it if this process made it and it is still empty.
func (c *claimed) release() {
	c.removeEmpty()
	_ = unix.Flock(int(c.file.Fd()), unix.LOCK_UN) // a child that is being forked would keep the lock beyond Close
	_ = c.file.Close()
}

func (c *claimed) removeEmpty() {
	for _, dir := range c.made {
		_ = unix.Rmdir(dir) // it fails for a directory with content
	}
}
