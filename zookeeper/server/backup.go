// SPDX-License-Identifier: Apache-2.0

// This file keeps a backup copy of each file, from which a truncated or corrupted file is repaired at startup.
//
// A backup copy is written only after its file is durable, so it never holds more than the file did. It is never synced, so it adds no wait for
// the disk. Errors in writing it are ignored, because the store also works without it, for example on a full disk.

package server

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

const backupPrefix = "spare."

func backupPath(path string) string {
	return filepath.Join(filepath.Dir(path), backupPrefix+filepath.Base(path))
}

// openBackup opens a file's backup copy and fills it with the file's first size bytes. On an error it returns nil, on which the methods of
// os.File fail harmlessly.
func openBackup(path string, size int64) *os.File {
	backup, err := regularfile.OpenFile(backupPath(path), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil
	}
	if f, err := regularfile.Open(path); err == nil {
		size, _ = io.Copy(struct{ io.Writer }{backup}, io.LimitReader(f, size)) // Hiding ReadFrom keeps the two files from sharing disk blocks.
		_ = f.Close()
	}
	_ = backup.Truncate(size)
	return backup
}

// backUp copies a file that is complete and will not change any more.
func backUp(path string) {
	if info, err := os.Stat(path); err == nil {
		_ = openBackup(path, info.Size()).Close()
	}
}

func removeWithBackup(path string) error {
	_ = os.Remove(backupPath(path))
	return os.Remove(path)
}

// repairAll repairs the files that exist. It restores no missing file, which may have been removed on purpose.
func (s *store) repairAll() error {
	f, err := s.list()
	errs := []error{err, s.repair(storeName, storeMagic)}
	for _, base := range f.logs {
		errs = append(errs, s.repair(logName(base), logMagic))
	}
	for _, zxid := range f.snaps {
		errs = append(errs, s.repair(snapName(zxid), snapMagic))
	}
	return errors.Join(errs...)
}

// repair replaces each part of a file that is intact only in the backup copy. Recovery later reports a part that is damaged in both.
func (s *store) repair(name, magic string) error {
	path := filepath.Join(s.dir, name)
	own, err := mapFile(path)
	defer own.unmap()
	backup, _ := mapFile(backupPath(path))
	defer backup.unmap()
	var f *os.File
	for off := 0; err == nil; {
		part := intactPart(own.data, off, magic)
		if part == nil {
			if part = intactPart(backup.data, off, magic); part == nil {
				break
			}
			if f == nil {
				s.log.Warn("repaired a damaged file from its backup copy", zap.String("file", path), zap.Int("offset", off))
				f, err = regularfile.OpenFile(path, os.O_WRONLY, 0)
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

// intactPart returns the header, secret or frame at an offset of a file, or nil if its checksum is wrong.
func intactPart(file []byte, off int, magic string) []byte {
	switch b := file[min(off, len(file)):]; {
	case off == 0:
		if _, err := checkFileHeader(b, magic); err == nil {
			return b[:fileHeader]
		}
	case magic == storeMagic:
		if len(b) == secretSize+8 && sumMatches(b) {
			return b
		}
	default:
		if _, size, fault := readFrame(b); fault == frameOK {
			return b[:size]
		}
	}
	return nil
}
