// SPDX-License-Identifier: Apache-2.0

// This file names, renumbers and compresses the old parts of a log.

package logfile

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
)

// maxPasses bounds how often Compress continues with a file that grows meanwhile, so that a fast writer cannot hold it forever.
const maxPasses = 8

// Part returns the name of an old part of the log at path. Part 1 is the newest.
func Part(path string, n int) string { return fmt.Sprintf("%s.%d.gz", path, n) }

// Shift moves the old parts of the log at path one number up, to make room for part 1. Part number keep is overwritten.
func Shift(path string, keep int) error {
	for n := keep - 1; n >= 1; n-- {
		if err := os.Rename(Part(path, n), Part(path, n+1)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Compress writes the gzip form of in to the temporary file tmp, which the caller then renames to a part.
func Compress(in io.Reader, tmp string, mode fs.FileMode) error {
	return atomicfile.Stage(tmp, mode, func(out *os.File) error {
		z, err := gzip.NewWriterLevel(out, gzip.BestSpeed)
		if err != nil {
			return err
		}
		for range maxPasses {
			if n, err := io.Copy(z, in); n == 0 || err != nil {
				return errors.Join(err, z.Close())
			}
		}
		return z.Close()
	})
}
