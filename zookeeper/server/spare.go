// SPDX-License-Identifier: Apache-2.0

// Spares: a second copy of each file, from which one that was cut or has flipped bits is mended at the start.
//
// A spare is written after its file is durable and is never synced, so it costs no wait, and never has more than was made durable. Errors in
// writing one are passed over: on a full disk the store is as good as without.

package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/cespare/xxhash/v2"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/regular"
)

const sparePrefix = "spare."

func spareOf(path string) string {
	return filepath.Join(filepath.Dir(path), sparePrefix+filepath.Base(path))
}

// openSpare gives a file's spare with its first size bytes in it. It is nil if there can be none, which takes all calls.
func openSpare(path string, size int64) *os.File {
	spare, err := regular.OpenFile(spareOf(path), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil
	}
	if f, err := regular.Open(path); err == nil {
		size, _ = io.Copy(struct{ io.Writer }{spare}, io.LimitReader(f, size)) // by plain writes: the two must not share blocks
		_ = f.Close()
	}
	_ = spare.Truncate(size)
	return spare
}

// keepSpare copies a file that is whole and changes no more.
func keepSpare(path string) {
	if info, err := os.Stat(path); err == nil {
		_ = openSpare(path, info.Size()).Close()
	}
}

func removeWithSpare(path string) error {
	_ = os.Remove(spareOf(path))
	return os.Remove(path)
}

// mendAll mends the files that there are. One that is missing may have been removed on purpose.
func (s *store) mendAll() error {
	f, err := s.list()
	errs := []error{err, s.mend(storeName, storeMagic)}
	for _, base := range f.logs {
		errs = append(errs, s.mend(logName(base), logMagic))
	}
	for _, zxid := range f.snaps {
		errs = append(errs, s.mend(snapName(zxid), snapMagic))
	}
	return errors.Join(errs...)
}

// mend goes through a file part by part, and takes from the spare each that is whole only there. What neither has is left to the reader to refuse.
func (s *store) mend(name, magic string) error {
	path := filepath.Join(s.dir, name)
	own, err := mapFile(path)
	defer own.unmap()
	spare, _ := mapFile(spareOf(path))
	defer spare.unmap()
	var f *os.File
	for off := 0; err == nil; {
		part := wholePart(own.data, off, magic)
		if part == nil {
			if part = wholePart(spare.data, off, magic); part == nil {
				break
			}
			if f == nil {
				s.log.Warn("repaired a damaged file from its backup copy", zap.String("file", path), zap.Int("offset", off))
				f, err = regular.OpenFile(path, os.O_WRONLY, 0)
			}
			if err == nil {
				_, err = f.WriteAt(part, int64(off))
			}
		}
		off += len(part)
	}
	if f != nil {
		err = errors.Join(err, f.Sync(), f.Close())
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("check %s: %w", path, err)
	}
	return nil
}

// wholePart is the header, secret or frame at an offset of a file, nil if its checksum does not hold.
func wholePart(file []byte, off int, magic string) []byte {
	switch b := file[min(off, len(file)):]; {
	case off == 0:
		if _, err := checkFileHeader(b, magic); err == nil {
			return b[:fileHeader]
		}
	case magic == storeMagic:
		if len(b) == secretSize+8 && bytes.Equal(b[secretSize:], appendUint64(nil, xxhash.Sum64(b[:secretSize]))) {
			return b
		}
	default:
		if _, size, fault := readFrame(b); fault == frameOK {
			return b[:size]
		}
	}
	return nil
}
