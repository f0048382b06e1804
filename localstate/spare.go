// SPDX-License-Identifier: Apache-2.0

package localstate

// This file keeps a spare of a store's newest version. Storm's files have no checksum, so a flipped bit may even read as another
// worker's id, and the version before is no substitute: it lacks the worker that was started last.

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/regular"
	"github.com/gust-stream/gust/thrift/storm"
)

// SpareSuffix makes the path of a store's spare from that of its folder.
const SpareSuffix = ".spare"

// spareMagic opens a spare and names its format. The version's number follows, then a CRC-32 of its data, then the data.
const spareMagic = "GUSTLS01"

// NewWithSpare is New for the one process that writes dir: a newest version that was damaged is mended when it is read.
// A spare stands for the version of its number only, so it never undoes what Storm wrote later, nor brings back a removed folder.
func NewWithSpare(dir string, now func() time.Time, logger *zap.Logger) *Store {
	s := New(dir, now, logger)
	s.spare = dir + SpareSuffix
	return s
}

func spareHead(version int64) []byte {
	return binary.BigEndian.AppendUint64([]byte(spareMagic), uint64(version))
}

// readNewest reads the newest version, and makes whichever of it and its spare is not whole from the other.
func (s *Store) readNewest(version int64) (map[string]*storm.ThriftSerializedObject, error) {
	if s.spare == "" {
		return readParts(s.dir, version)
	}
	data, err := readVersion(s.dir, version)
	spare, ok := s.readSpare(version)
	if !ok {
		if err != nil {
			return nil, err
		}
		parts, err := decodeParts(s.dir, version, data)
		if err == nil {
			s.keepSpare(version, data)
		}
		return parts, err
	}
	if err != nil || !bytes.Equal(data, spare) {
		path := versionPath(s.dir, version)
		if err := WriteFile(path, spare, 0o644); err != nil {
			s.log.Warn("cannot repair damaged local state; using its backup copy", zap.Error(err))
		} else {
			s.log.Warn("repaired damaged local state from its backup copy", zap.String("file", path))
		}
	}
	return decodeParts(s.dir, version, spare)
}

// readSpare gives the spare's data, if it is whole and stands for version.
func (s *Store) readSpare(version int64) ([]byte, bool) {
	file, err := regular.ReadAtMost(s.spare, maxVersionSize)
	rest, ok := bytes.CutPrefix(file, spareHead(version))
	if err != nil || !ok || len(rest) < crc32.Size {
		return nil, false
	}
	data := rest[crc32.Size:]
	return data, binary.BigEndian.Uint32(rest) == crc32.ChecksumIEEE(data)
}

// keepSpare does not wait for the disk, since a worker's launch waits for it: a spare that a crash has torn is made anew by the next read.
func (s *Store) keepSpare(version int64, data []byte) {
	if s.spare == "" {
		return
	}
	head := binary.BigEndian.AppendUint32(spareHead(version), crc32.ChecksumIEEE(data))
	if err := replaceUnsynced(s.spare, append(head, data...)); err != nil {
		s.log.Warn("cannot write the backup copy of the local state", zap.Error(err))
	}
}

func replaceUnsynced(path string, data []byte) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}
