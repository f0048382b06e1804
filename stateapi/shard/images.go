// SPDX-License-Identifier: Apache-2.0

// This file writes and reads image files, which hold the images of segments back to back.

package shard

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

const (
	imagesPrefix = "images-"
	// flushBytes is the number of bytes after which an image file is synced. The next ones are written meanwhile, so
	// twice as many may wait for the disk. A larger backlog would delay the journal's syncs.
	flushBytes = 8 << 20
)

// part is the range of a namespace's keys whose hashes begin with the first Depth bits of Prefix.
type part struct {
	Prefix uint64 `json:"p,omitempty"`
	Depth  uint8  `json:"d,omitempty"`
}

// image locates the image of one segment on disk.
type image struct {
	part

	File   uint64 `json:"f"`
	Offset int64  `json:"o,omitempty"`
	Length int64  `json:"l"`
}

func (s *Store) imagesPath(number uint64) string {
	return filepath.Join(s.config.Dir, fmt.Sprintf("%s%016x", imagesPrefix, number))
}

// imagesFile is the image file that a snapshot writes. It is created when the first image is added.
type imagesFile struct {
	path   string
	number uint64
	f      *os.File
	out    *bufio.Writer
	size   int64
	// flushes runs one sync at a time. It keeps the first error, because the kernel reports a failed write only once.
	flushes errgroup.Group
	// uncached drops what has been synced from the page cache, where it would double the memory of the state.
	uncached bool
}

// newImagesFile returns a file with a new number. Not even the number of a failed snapshot is used again, because a manifest on disk may
// refer to its file.
func (s *Store) newImagesFile() *imagesFile {
	number := s.number.Add(1)
	return &imagesFile{path: s.imagesPath(number), number: number}
}

// add writes an image.
func (f *imagesFile) add(of part, bytes []byte) (image, error) {
	if f.f == nil {
		var err error
		if f.f, err = os.OpenFile(f.path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600); err != nil {
			return image{}, err
		}
		f.out = bufio.NewWriterSize(f.f, 1<<20)
		f.flushes.SetLimit(1)
	}
	one := image{part: of, File: f.number, Offset: f.size, Length: int64(len(bytes))}
	_, err := f.out.Write(bytes)
	f.size += one.Length
	if err == nil && f.size/flushBytes > one.Offset/flushBytes {
		err = f.out.Flush()
		synced := f.size
		f.flushes.Go(func() error {
			if f.uncached {
				defer platform.Uncache(f.f, 0, synced)
			}
			return platform.SyncData(f.f)
		})
	}
	return one, err
}

// sync makes the file durable.
func (f *imagesFile) sync() error {
	if f.f == nil {
		return nil
	}
	return errors.Join(f.out.Flush(), f.flushes.Wait(), f.f.Sync())
}

func (f *imagesFile) close() error {
	if f.f == nil {
		return nil
	}
	_ = f.flushes.Wait() // sync reports its error, and a file that was not synced is discarded
	return f.f.Close()
}

func (f *imagesFile) remove() error {
	if f.f == nil {
		return nil
	}
	return os.Remove(f.path)
}

// eachImage calls do for each image, in disk order. It reuses the buffer, so do must not keep the bytes.
func (s *Store) eachImage(ctx context.Context, images []image, do func(bytes []byte) error) error {
	images = slices.Clone(images)
	slices.SortFunc(images, func(a, b image) int { return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Offset, b.Offset)) })
	for len(images) > 0 {
		n := 1
		for n < len(images) && images[n].File == images[0].File {
			n++
		}
		if err := s.eachIn(ctx, images[:n], do); err != nil {
			return err
		}
		images = images[n:]
	}
	return nil
}

// eachIn is eachImage for images that are all in one file.
func (s *Store) eachIn(ctx context.Context, images []image, do func(bytes []byte) error) error {
	path := s.imagesPath(images[0].File)
	f, err := regularfile.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", stateapi.ErrCorrupt, err)
	}
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // only read from
	info, err := f.Stat()
	if err != nil {
		return err
	}
	var bytes []byte
	for _, one := range images {
		if one.Offset < 0 || one.Length < segment.HeaderSize || one.Length > info.Size()-one.Offset {
			return fmt.Errorf("%s of %d bytes has no image of %d bytes at offset %d: %w",
				path, info.Size(), one.Length, one.Offset, stateapi.ErrCorrupt)
		}
		bytes = slices.Grow(bytes[:0], int(one.Length))[:one.Length]
		_, err := f.ReadAt(bytes, one.Offset)
		if err == nil || errors.Is(err, io.EOF) { // ReadAt may report EOF with the file's last bytes
			err = do(bytes)
		}
		if err != nil {
			return fmt.Errorf("%s, offset %d: %w", path, one.Offset, err)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

// sweepImages removes the image files whose numbers are neither in used nor retained.
func (s *Store) sweepImages(used map[uint64]bool) {
	entries, err := os.ReadDir(s.config.Dir)
	for _, e := range entries {
		number, notOurs := strconv.ParseUint(strings.TrimPrefix(e.Name(), imagesPrefix), 16, 64)
		_, retained := s.retained.Load(number)
		if notOurs == nil && e.Name() == filepath.Base(s.imagesPath(number)) && !used[number] && !retained {
			err = errors.Join(err, os.Remove(filepath.Join(s.config.Dir, e.Name())))
		}
	}
	if err != nil {
		s.log.Warn("could not remove the files of old snapshots", zap.Error(err))
	}
}
