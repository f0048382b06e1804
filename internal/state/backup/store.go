// SPDX-License-Identifier: Apache-2.0

// This file defines where exports are kept.

package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/dirlock"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/state/s3"
	"github.com/gust-stream/gust/internal/sys/platform"
)

// Store is a flat collection of files. It is safe for concurrent use.
type Store interface {
	// Put returns when the file is durable. A file never appears in part.
	Put(ctx context.Context, name string, data []byte) error
	// ReadAt fills dst with the bytes of a file from offset on. The error of a short file is io.ErrUnexpectedEOF.
	ReadAt(ctx context.Context, name string, dst []byte, offset int64) error
	// List returns the size of each file.
	List(ctx context.Context) (map[string]int64, error)
	// Delete succeeds if the file does not exist.
	Delete(ctx context.Context, name string) error
	String() string
}

// Open returns the store at a location, which is a directory or s3://BUCKET/PREFIX.
func Open(ctx context.Context, location string, o s3.Options) (Store, error) {
	switch scheme, _, isURL := strings.Cut(location, "://"); {
	case location == "":
		return nil, errors.New("the location is empty; name a directory or s3://BUCKET/PREFIX")
	case isURL && scheme == "s3":
		return s3.Open(ctx, location, o)
	case isURL:
		return nil, fmt.Errorf("a location cannot begin with %s://; name a directory or s3://BUCKET/PREFIX", scheme)
	case strings.HasPrefix(strings.ToLower(location), "s3:"):
		return nil, fmt.Errorf("%s is not of the form s3://BUCKET/PREFIX; for a directory of that name, write ./%[1]s", location)
	case o != s3.Options{}:
		return nil, fmt.Errorf("an endpoint or an encryption is given, but %s is a directory and not s3://BUCKET/PREFIX", location)
	}
	return Dir(location), nil
}

// Dir is a Store in a directory, which only its owner can read.
type Dir string

func (d Dir) String() string { return string(d) }

// Put implements Store. It leaves nothing in the page cache, so that a large export does not evict the files of other programs.
func (d Dir) Put(ctx context.Context, name string, data []byte) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	path := filepath.Join(string(d), name)
	return atomicfile.Replace(path, path+tmpSuffix, 0o600, func(f *os.File) error {
		if _, err := f.Write(data); err != nil {
			return err
		}
		defer platform.Uncache(f, 0, 0)
		return platform.SyncData(f)
	})
}

// ReadAt implements Store.
func (d Dir) ReadAt(ctx context.Context, name string, dst []byte, offset int64) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	f, err := regularfile.Open(filepath.Join(string(d), name))
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	if _, err = f.ReadAt(dst, offset); errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// List implements Store.
func (d Dir) List(context.Context) (map[string]int64, error) {
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return nil, err
	}
	sizes := map[string]int64{}
	for _, entry := range entries {
		_, _, own := parseName(entry.Name())
		switch info, err := os.Stat(filepath.Join(string(d), entry.Name())); {
		case err == nil:
			sizes[entry.Name()] = info.Size()
		case own && !errors.Is(err, fs.ErrNotExist):
			return nil, err
		}
	}
	return sizes, nil
}

// Delete implements Store. It syncs the directory, so that a manifest cannot return after its parts have gone.
func (d Dir) Delete(_ context.Context, name string) error {
	if err := os.Remove(filepath.Join(string(d), name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if !strings.HasSuffix(name, manifestSuffix) {
		return nil
	}
	return regularfile.SyncDir(string(d))
}

// lockStore creates and locks a directory. For any other store, exclusive is false.
func lockStore(ctx context.Context, store Store, warn func(string)) (release func(), exclusive bool, _ error) {
	dir, ok := store.(Dir)
	if !ok {
		return func() {}, false, nil
	}
	var created []string
	for path := filepath.Clean(string(dir)); path != filepath.Dir(path); path = filepath.Dir(path) {
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		created = append(created, path)
	}
	err := os.MkdirAll(string(dir), 0o700)
	for _, path := range created {
		if err == nil {
			err = regularfile.SyncDir(filepath.Dir(path))
		}
	}
	if err == nil {
		err = dir.checkLockFile()
	}
	if err != nil {
		return nil, false, err
	}
	held, err := dirlock.Take(ctx, string(dir), func(busy *dirlock.BusyError) { warn(busy.Error() + "; waiting for it") })
	if err != nil {
		return nil, false, err
	}
	return func() { _ = held.Release() }, true, nil // at the latest, the lock ends with the process
}

// checkLockFile refuses to use a file of the user as the lock, because the holder of a lock replaces its content with a process id.
func (d Dir) checkLockFile() error {
	const maxContent = 20
	path := filepath.Join(string(d), "lock")
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return nil //nolint:nilerr // taking the lock creates the file, or reports what is wrong with it
	}
	if info.Size() <= maxContent {
		if text, err := regularfile.ReadAtMost(path, maxContent); err != nil || strings.Trim(string(text), "0123456789\x00\r\n") == "" {
			return err
		}
	}
	return fmt.Errorf("%s is not the lock of an export and would be overwritten; move it, or export to another directory", path)
}
