// SPDX-License-Identifier: Apache-2.0

// This file is the only door to the disk. A slot's directory belongs to a worker, who may mean harm.

package logviewer

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/gust-stream/gust/localstate"
)

// maxFiles is how many of a directory are listed, as in Storm. maxEntries is how many are looked at.
const (
	maxFiles   = 1024
	maxEntries = 1 << 16
)

// directory follows no link at all. os.Root alone keeps a link from leading out, but not from leading to the logs of another topology.
type directory struct{ root *os.Root }

// openDirectory opens top, which the conf names and which may be a link, and then goes down by names.
func openDirectory(top string, names ...string) (directory, error) {
	root, err := os.OpenRoot(top)
	if err != nil {
		return directory{}, err
	}
	f := directory{root}
	defer f.close()
	return f.below(names...)
}

func (f directory) close() { _ = f.root.Close() } // only read from

// below opens a directory inside f; without names, f once more.
func (f directory) below(names ...string) (directory, error) {
	if len(names) == 0 {
		root, err := f.root.OpenRoot(".")
		return directory{root}, err
	}
	seen, err := f.look(names[0], fs.ModeDir)
	if err != nil {
		return directory{}, err
	}
	root, err := f.root.OpenRoot(names[0] + "/.") // what is no directory by now is not opened
	if err != nil {
		return directory{}, err
	}
	next := directory{root}
	defer next.close()
	if got, err := root.Stat("."); err != nil || !os.SameFile(seen, got) {
		return directory{}, fs.ErrNotExist
	}
	return next.below(names[1:]...)
}

// look takes all that is not of the type for missing. It comes before an open, which may have an effect on a device.
func (f directory) look(name string, kind fs.FileMode) (fs.FileInfo, error) {
	if localstate.CheckName("name", name) != nil {
		return nil, fs.ErrNotExist
	}
	info, err := f.root.Lstat(name)
	if err == nil && info.Mode().Type() != kind {
		return nil, fs.ErrNotExist
	}
	return info, err
}

// open opens a regular file, and only the very one that had the name a moment before.
func (f directory) open(name string) (*os.File, fs.FileInfo, error) {
	seen, err := f.look(name, 0)
	if err != nil {
		return nil, nil, err
	}
	dir, err := f.root.Stat(".")
	if err != nil {
		return nil, nil, err
	}
	file, err := f.root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a pipe may be there by now
	if err != nil {
		return nil, nil, err
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || !os.SameFile(seen, info) || borrowed(info, dir) {
		return nil, nil, errors.Join(fs.ErrNotExist, file.Close())
	}
	return file, info, nil
}

// borrowed says whether a file may be a hard link to what the directory's owner cannot read himself.
func borrowed(file, dir fs.FileInfo) bool {
	return stat(file).Nlink != 1 && stat(file).Uid != stat(dir).Uid
}

func stat(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) } //nolint:forcetypeassert,errcheck // so it is on Unix

// list gives what is of a type (0 for regular files), by name.
func (f directory) list(kind fs.FileMode) ([]fs.FileInfo, error) {
	dir, err := f.root.Open(".")
	if err != nil {
		return nil, err
	}
	defer dir.Close() //nolint:errcheck // only read from
	names, err := dir.Readdirnames(maxEntries)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("list a log directory: %w", err)
	}
	var found []fs.FileInfo
	for _, name := range names {
		if info, err := f.look(name, kind); err == nil {
			found = append(found, info)
		}
	}
	slices.SortFunc(found, func(a, b fs.FileInfo) int { return strings.Compare(a.Name(), b.Name()) })
	return found, nil
}

// slot is the directory of one topology at one port.
type slot struct {
	directory
	topology, port string
}

// eachSlot visits the slots of a topology and a port, where "" is all, until visit fails. What cannot be opened is left out.
func eachSlot(artifacts, topology, port string, visit func(slot) error) error {
	top, err := openDirectory(artifacts)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // no worker has run yet
	}
	if err != nil {
		return err
	}
	defer top.close()
	return top.each(topology, func(ports directory, topology string) error {
		return ports.each(port, func(f directory, port string) error { return visit(slot{f, topology, port}) })
	})
}

func (f directory) each(only string, visit func(directory, string) error) error {
	names := []string{only}
	if only == "" {
		all, err := f.list(fs.ModeDir)
		if err != nil {
			return err
		}
		names = names[:0]
		for _, info := range all {
			names = append(names, info.Name())
		}
	}
	for _, name := range names {
		if inner, err := f.below(name); err == nil {
			err = visit(inner, name)
			if inner.close(); err != nil {
				return err
			}
		}
	}
	return nil
}

// newestFirst orders files by their last change.
func newestFirst(a, b fs.FileInfo) int {
	return cmp.Or(b.ModTime().Compare(a.ModTime()), strings.Compare(a.Name(), b.Name()))
}
