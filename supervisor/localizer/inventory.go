// SPDX-License-Identifier: Apache-2.0

package localizer

// This file compares unpacked files with the archive that they came from, and makes them durable.

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/sys/platform"
)

// item describes an unpacked file, or a symbolic link.
type item struct {
	name string
	size int64 // linkSize for a link
	sum  uint32
}

const linkSize = -1

// describe reads the file or link of that name. It follows no link that leads out of root.
func describe(root *os.Root, name string) (item, error) {
	info, err := root.Lstat(name)
	switch {
	case err != nil:
		return item{}, err
	case info.Mode()&fs.ModeSymlink != 0:
		return item{name: name, size: linkSize}, nil
	case !info.Mode().IsRegular():
		return item{}, fmt.Errorf("%s is not a regular file", name)
	}
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return item{}, err
	}
	defer f.Close() //nolint:errcheck // only read
	sum := crc32.NewIEEE()
	size, err := io.Copy(sum, f)
	return item{name: name, size: size, sum: sum.Sum32()}, err
}

// check returns an error if the file below root is missing or differs from the item.
func (want item) check(root *os.Root) error {
	have, err := describe(root, want.name)
	switch {
	case err != nil:
		return err
	case have == want, have.size > 0 && strings.HasSuffix(want.name, ".pyc"): // Python rewrites those of newly unpacked sources
		return nil
	case have.size != want.size:
		return fmt.Errorf("%s has %d bytes instead of %d", want.name, have.size, want.size)
	}
	return fmt.Errorf("%s has changed", want.name)
}

// inventoryLine is the format of an item in an inventory. The first line of an inventory is the blob's version.
const inventoryLine = "%d %d %q\n"

// takeInventory lists all files and links below dir.
func takeInventory(dir string, version int64) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close() //nolint:errcheck // only read
	out := fmt.Appendln(nil, version)
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		it, err := describe(root, strings.TrimPrefix(path, dir+"/"))
		out = fmt.Appendf(out, inventoryLine, it.size, it.sum, it.name)
		return err
	})
	return out, err
}

// checkInventory compares dir with an inventory. Files that were added do not count. An inventory of another version is left from
// before a downgrade or a crash, and proves nothing.
func checkInventory(dir string, version int64, inventory []byte) error {
	first, lines, whole := bytes.Cut(inventory, []byte("\n"))
	if !whole {
		return fmt.Errorf("the inventory of %s is damaged", dir)
	}
	if string(first) != strconv.FormatInt(version, 10) {
		return nil
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // only read
	for line := range bytes.Lines(lines) {
		var it item
		if _, err := fmt.Sscanf(string(line), inventoryLine, &it.size, &it.sum, &it.name); err != nil {
			return fmt.Errorf("the inventory of %s is damaged: %w", dir, err)
		}
		if err := it.check(root); err != nil {
			return fmt.Errorf("in %s: %w", dir, err)
		}
	}
	return nil
}

// maxSingleSyncs is the number of files and directories up to which each is synced on its own. One sync of the whole file system
// is cheaper for more, but it also waits for everything that other programs have written.
const maxSingleSyncs = 256

// syncTree makes everything below dir durable.
func syncTree(dir string) error {
	var paths []string
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.IsDir() || entry.Type().IsRegular()) {
			if paths = append(paths, path); len(paths) > maxSingleSyncs {
				return fs.SkipAll
			}
		}
		return err
	})
	if err != nil || len(paths) == 1 { // an empty directory becomes durable with its name
		return err
	}
	if len(paths) > maxSingleSyncs {
		return syncPath(dir, platform.SyncFileSystem)
	}
	var group errgroup.Group
	group.SetLimit(8) // concurrent syncs share the commits of the file system's journal
	for _, path := range paths {
		group.Go(func() error { return syncPath(path, (*os.File).Sync) })
	}
	return group.Wait()
}

func syncPath(path string, sync func(*os.File) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(sync(f), f.Close())
}
