// SPDX-License-Identifier: Apache-2.0

// This file keeps a spare of each file of a blob, and mends from it one that was cut or has flipped bits.
//
// A spare is a head and the file's bytes. The head says which file it is of, by inode and time of birth. Every writer, stock too, puts a
// new file in the place of the old, so a file that is the same and reads differently is damaged, and no spare ever undoes an update.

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

	"github.com/gust-stream/gust/internal/platform"
	"github.com/gust-stream/gust/internal/regular"
)

const (
	spareSuffix  = ".spare" // beside the folder, like the journal
	spareVersion = 1
	// spareRoom is what spares leave free of the disk, in bytes: others need it more.
	spareRoom = 64 << 20
)

// identity tells a file from all that had its name before. Where the file system keeps no time of birth it cannot, and nothing is mended.
type identity struct {
	Inode uint64
	Born  int64 // nanoseconds since 1970, or 0
}

// digest stands for a content.
type digest struct {
	Size int64
	Sum  uint32 // CRC-32C
}

// spareHead is the start of a spare, big-endian. Damage to it only makes the spare count as none.
type spareHead struct {
	Version uint32
	Of      identity
	Content digest
}

func identify(file *os.File) (identity, error) {
	inode, born, err := platform.Birth(file)
	if err != nil {
		return identity{}, fmt.Errorf("stat %s: %w", file.Name(), err)
	}
	return identity{Inode: inode, Born: born.UnixNano()}, nil
}

// from reads a file from an offset on, without moving its position.
func from(file *os.File, offset int) io.Reader {
	return io.NewSectionReader(file, int64(offset), math.MaxInt64)
}

func digestOf(content io.Reader) (digest, error) {
	hash := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	size, err := io.Copy(hash, content)
	return digest{Size: size, Sum: hash.Sum32()}, err
}

// fits says whether a content can be read and is the one that d stands for.
func (d digest) fits(content io.Reader) bool {
	got, err := digestOf(content)
	return err == nil && got == d
}

// sparePath is where the spare of an open file of a blob lies: under its prefixed key.
func (s *Store) sparePath(file *os.File) string {
	return filepath.Join(s.dir+spareSuffix, filepath.Base(filepath.Dir(file.Name())))
}

// openSpare opens the spare of a file, or returns nil. Its content is not checked.
func (s *Store) openSpare(file *os.File) (*os.File, spareHead) {
	var head spareHead
	spare, err := regular.Open(s.sparePath(file))
	if err != nil {
		return nil, head
	}
	id, err := identify(file)
	if err != nil || id.Born == 0 || binary.Read(spare, binary.BigEndian, &head) != nil || head.Version != spareVersion || head.Of != id {
		_ = spare.Close() // only read
		return nil, head
	}
	return spare, head
}

// openMended opens a file of a blob, after mending it if it differs from a whole spare. The caller holds mu, so that the name stays the file's.
func (s *Store) openMended(prefix, key string) (*os.File, error) {
	file, err := regular.Open(filepath.Join(s.folder(prefix, key), fileName))
	if err != nil {
		return nil, err
	}
	spare, head := s.openSpare(file)
	if spare == nil {
		return file, nil
	}
	defer func() { _ = spare.Close() }() // only read
	if head.Content.fits(from(file, 0)) || !head.Content.fits(from(spare, binary.Size(head))) {
		return file, nil
	}
	if err := overwrite(file.Name(), from(spare, binary.Size(head))); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: repair %s from its backup copy: %w", ErrDamaged, file.Name(), err), file.Close())
	}
	s.log.Warn("repaired a damaged blob from its backup copy", zap.String("file", file.Name()))
	return file, nil
}

// overwrite works in place, for seal and spare name the inode. Two at once write the same, and what a crash leaves is mended again.
func overwrite(path string, content io.Reader) error {
	file, err := regular.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	size, err := io.Copy(file, content)
	if err == nil {
		err = file.Truncate(size)
	}
	return errors.Join(err, file.Close())
}

// MakeSpares gives a spare to each blob that may lack one: the small ones of submits, for which the journal stands in until then, those of
// before this process, and those for which there was no room. It costs nothing when there are none, and returns the last error.
func (s *Store) MakeSpares(ctx context.Context) (err error) {
	for _, key := range s.Keys() {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if wrong := s.spareBlob(key); wrong != nil && !errors.Is(wrong, ErrNotFound) {
			err = fmt.Errorf("backup copy of blob %q: %w", key, wrong)
		}
	}
	return err
}

// spareUploads is for what the journal does not have. It takes a while, so the caller holds no lock.
func (s *Store) spareUploads(uploads ...*Upload) {
	for _, u := range uploads {
		_ = s.spareBlob(u.key) // MakeSpares tries again, and tells
	}
}

func (s *Store) spareBlob(key string) (err error) {
	s.mu.RLock()
	e, err := s.find(key)
	s.mu.RUnlock()
	if err != nil || e.spared.Swap(true) {
		return err
	}
	defer func() {
		if err != nil && !errors.Is(err, ErrDamaged) { // what is damaged gets no better by being read again
			e.spared.Store(false)
		}
	}()
	s.sparing.Lock()
	defer s.sparing.Unlock()
	blob, err := s.Open(key)
	if err != nil {
		return err
	}
	if err := errors.Join(s.spareFile(blob.File), blob.Close()); err != nil {
		return err
	}
	s.mu.RLock()
	meta, err := s.openMended(metaPrefix, key)
	s.mu.RUnlock()
	if err == nil {
		err = errors.Join(s.spareFile(meta), meta.Close())
	}
	if !s.Has(key) { // deleted meanwhile
		return s.removeSpares(key)
	}
	return err
}

// spareFile copies a file unless its spare is whole. Nothing waits for the disk: a spare that a crash tore is made again after the next start.
func (s *Store) spareFile(file *os.File) (err error) {
	if spare, head := s.openSpare(file); spare != nil {
		whole := head.Content.fits(from(spare, binary.Size(head)))
		if err := spare.Close(); whole || err != nil {
			return err
		}
	}
	head := spareHead{Version: spareVersion}
	if head.Of, err = identify(file); err != nil || head.Of.Born == 0 {
		return err
	}
	if head.Content, err = digestOf(from(file, 0)); err != nil {
		return err
	}
	var disk unix.Statfs_t
	if unix.Fstatfs(int(file.Fd()), &disk) == nil && disk.Bavail*uint64(disk.Bsize) < uint64(head.Content.Size)+spareRoom {
		return fmt.Errorf("it would leave less than %d MiB of the disk of %s", spareRoom>>20, s.dir)
	}
	spare, err := temporary(s.dir + spareSuffix)
	if err != nil {
		return err
	}
	if err = binary.Write(spare, binary.BigEndian, head); err == nil {
		_, err = io.Copy(spare, from(file, 0))
	}
	if err = errors.Join(err, spare.Close()); err != nil {
		return errors.Join(err, os.Remove(spare.Name()))
	}
	return os.Rename(spare.Name(), s.sparePath(file))
}

func (s *Store) removeSpares(key string) error {
	dir := s.dir + spareSuffix
	return errors.Join(os.RemoveAll(filepath.Join(dir, dataPrefix+key)), os.RemoveAll(filepath.Join(dir, metaPrefix+key)))
}

// sweepSpares removes halves of spares, and those of blobs that are gone.
func (s *Store) sweepSpares() error {
	spares, err := os.ReadDir(s.dir + spareSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, spare := range spares {
		if _, key, _ := strings.Cut(spare.Name(), "_"); !s.Has(key) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(s.dir+spareSuffix, spare.Name())))
		}
	}
	return err
}
