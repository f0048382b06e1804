// SPDX-License-Identifier: Apache-2.0

// This file keeps a backup copy of each file of a blob, and uses it to repair a file that is truncated or has flipped bits.
//
// The envelope of a copy (internal/disk/backupcopy) identifies the file by its inode and birth time. These change with each update, because
// every writer, including Storm's Nimbus, replaces a file instead of modifying it.

package blobstore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/disk/backupcopy"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/sys/platform"
)

const (
	backupSuffix  = ".spare" // beside the directory, like the journal
	backupVersion = 1
	// backupRoom is the disk space that backup copies must leave free, in bytes.
	backupRoom = 64 << 20
)

// digest is the size and checksum of a file's content.
type digest struct {
	Size int64
	Sum  uint32 // CRC-32C
}

// identify returns a file's inode, and its birth time in nanoseconds since 1970.
func identify(file *os.File) (inode uint64, born int64, err error) {
	inode, birth, err := platform.Birth(file)
	if err != nil {
		return 0, 0, fmt.Errorf("stat %s: %w", file.Name(), err)
	}
	return inode, birth.UnixNano(), nil
}

// envelopeOf returns the envelope for a file's backup copy. It returns nil if the file system records no birth times, and nothing is
// repaired there.
func envelopeOf(file *os.File) (*backupcopy.Envelope[digest], error) {
	inode, born, err := identify(file)
	if err != nil || born == 0 {
		return nil, err
	}
	identity := binary.BigEndian.AppendUint32(nil, backupVersion)
	identity = binary.BigEndian.AppendUint64(identity, inode)
	identity = binary.BigEndian.AppendUint64(identity, uint64(born))
	return &backupcopy.Envelope[digest]{Identity: identity, Checksum: digestOf}, nil
}

// contentOf reads a whole file without moving its position.
func contentOf(file *os.File) io.Reader { return io.NewSectionReader(file, 0, math.MaxInt64) }

func digestOf(content io.Reader) (digest, error) {
	hash := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	size, err := io.Copy(hash, content)
	return digest{Size: size, Sum: hash.Sum32()}, err
}

// fits reports whether content can be read and matches d.
func (d digest) fits(content io.Reader) bool {
	got, err := digestOf(content)
	return err == nil && got == d
}

// backupPath returns the path of the backup copy of an open blob file, which is named after the prefixed key.
func (s *Store) backupPath(file *os.File) string {
	return filepath.Join(s.dir+backupSuffix, filepath.Base(filepath.Dir(file.Name())))
}

// openBackup opens the backup copy of a file, or returns nil. Its content is not checked.
func (s *Store) openBackup(file *os.File) *backupcopy.Copy[digest] {
	envelope, err := envelopeOf(file)
	if err != nil || envelope == nil {
		return nil
	}
	return envelope.Open(s.backupPath(file))
}

// openRepaired opens a file of a blob, and first repairs it if it differs from an intact backup copy. The caller holds mu, so that
// the file is not replaced meanwhile.
func (s *Store) openRepaired(prefix, key string) (*os.File, error) {
	file, err := regularfile.Open(filepath.Join(s.blobDir(prefix, key), fileName))
	if err != nil {
		return nil, err
	}
	backup := s.openBackup(file)
	if backup == nil {
		return file, nil
	}
	defer backup.Close()
	if backup.Matches(contentOf(file)) || !backup.Intact() {
		return file, nil
	}
	if err := overwrite(file.Name(), backup.Content()); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: repair %s from its backup copy: %w", ErrDamaged, file.Name(), err), file.Close())
	}
	s.log.Warn("repaired a damaged blob from its backup copy", zap.String("file", file.Name()))
	return file, nil
}

// overwrite repairs a file in place, because its checksum and its backup copy refer to the inode. Concurrent repairs write the same
// bytes, and a repair that a crash interrupts is repeated.
func overwrite(path string, content io.Reader) error {
	file, err := regularfile.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	size, err := io.Copy(file, content)
	if err == nil {
		err = file.Truncate(size)
	}
	return errors.Join(err, file.Close())
}

// MakeBackupCopies creates a backup copy of each blob that may lack one: small submitted blobs, which the journal protects until then, blobs from
// an earlier run, and blobs for which the disk had no room. It returns the last error.
func (s *Store) MakeBackupCopies(ctx context.Context) (err error) {
	for _, key := range s.Keys() {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if wrong := s.backUpBlob(key); wrong != nil && !errors.Is(wrong, ErrNotFound) {
			err = fmt.Errorf("backup copy of blob %q: %w", key, wrong)
		}
	}
	return err
}

// backUpUploads backs up blobs that bypassed the journal. It is slow, so the caller must not hold a lock.
func (s *Store) backUpUploads(uploads ...*Upload) {
	for _, u := range uploads {
		_ = s.backUpBlob(u.key) // MakeBackupCopies tries again, and reports the error
	}
}

func (s *Store) backUpBlob(key string) (err error) {
	s.mu.RLock()
	e, err := s.find(key)
	s.mu.RUnlock()
	if err != nil || e.backedUp.Swap(true) {
		return err
	}
	defer func() {
		if err != nil && !errors.Is(err, ErrDamaged) { // retrying does not help a damaged blob
			e.backedUp.Store(false)
		}
	}()
	s.backingUp.Lock()
	defer s.backingUp.Unlock()
	blob, err := s.Open(key)
	if err != nil {
		return err
	}
	if err := errors.Join(s.backUpFile(blob.File), blob.Close()); err != nil {
		return err
	}
	s.mu.RLock()
	meta, err := s.openRepaired(metaPrefix, key)
	s.mu.RUnlock()
	if err == nil {
		err = errors.Join(s.backUpFile(meta), meta.Close())
	}
	if !s.Has(key) { // deleted meanwhile
		return s.removeBackups(key)
	}
	return err
}

// backUpFile copies a file unless its backup copy is intact. It does not sync, because a copy that a crash tears is made again after
// the next start.
func (s *Store) backUpFile(file *os.File) error {
	envelope, err := envelopeOf(file)
	if envelope == nil {
		return err
	}
	if old := envelope.Open(s.backupPath(file)); old != nil {
		defer old.Close()
		if old.Intact() {
			return nil
		}
	}
	info, err := file.Stat()
	if err != nil {
		return err
	}
	var disk unix.Statfs_t
	if unix.Fstatfs(int(file.Fd()), &disk) == nil && disk.Bavail*uint64(disk.Bsize) < uint64(info.Size())+backupRoom {
		return fmt.Errorf("it would leave less than %d MiB of the disk of %s", backupRoom>>20, s.dir)
	}
	backup, err := temporary(s.dir + backupSuffix)
	if err != nil {
		return err
	}
	if err := errors.Join(envelope.Write(backup, file), backup.Close()); err != nil {
		return errors.Join(err, os.Remove(backup.Name()))
	}
	return os.Rename(backup.Name(), s.backupPath(file))
}

func (s *Store) removeBackups(key string) error {
	dir := s.dir + backupSuffix
	return errors.Join(os.RemoveAll(filepath.Join(dir, dataPrefix+key)), os.RemoveAll(filepath.Join(dir, metaPrefix+key)))
}

// sweepBackups removes incomplete backup copies, and those of deleted blobs.
func (s *Store) sweepBackups() error {
	backups, err := os.ReadDir(s.dir + backupSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, backup := range backups {
		if _, key, _ := strings.Cut(backup.Name(), "_"); !s.Has(key) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(s.dir+backupSuffix, backup.Name())))
		}
	}
	return err
}
