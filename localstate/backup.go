// SPDX-License-Identifier: Apache-2.0

package localstate

// This file keeps a backup copy of a store's newest version. Storm's files have no checksum, so a flipped bit may even read as another worker's
// id. The previous version is no substitute, because it lacks the worker that was started last.

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"os"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/backupcopy"
	"github.com/gust-stream/gust/thrift/storm"
)

// BackupSuffix is appended to the path of a store's directory to name its backup copy.
const BackupSuffix = ".spare"

// backupMagic begins a backup copy and names its format. It is followed by the version's number, a CRC-32 of its data, and the data.
const backupMagic = "GUSTLS01"

// NewWithBackup is like New, but keeps a backup copy of the newest version and repairs that version when a read finds it damaged. Only the
// process that writes dir may use it. A backup copy applies only to the version with its number, so it never undoes a later write by Storm or
// restores a removed directory.
func NewWithBackup(dir string, now func() time.Time, logger *zap.Logger) *Store {
	s := New(dir, now, logger)
	s.backup = dir + BackupSuffix
	return s
}

func backupEnvelope(version int64) backupcopy.Envelope[uint32] {
	return backupcopy.Envelope[uint32]{
		Identity: binary.BigEndian.AppendUint64([]byte(backupMagic), uint64(version)),
		Checksum: func(content io.Reader) (uint32, error) {
			hash := crc32.NewIEEE()
			_, err := io.Copy(hash, content)
			return hash.Sum32(), err
		},
	}
}

// readNewest reads the newest version. If either that version or its backup copy is damaged, it is rewritten from the other.
func (s *Store) readNewest(version int64) (map[string]*storm.ThriftSerializedObject, error) {
	if s.backup == "" {
		return readParts(s.dir, version)
	}
	data, err := readVersion(s.dir, version)
	backup, ok := s.readBackup(version)
	if !ok {
		if err != nil {
			return nil, err
		}
		parts, err := decodeParts(s.dir, version, data)
		if err == nil {
			s.writeBackup(version, data)
		}
		return parts, err
	}
	if err != nil || !bytes.Equal(data, backup) {
		path := versionPath(s.dir, version)
		if err := WriteFile(path, backup, 0o644); err != nil {
			s.log.Warn("cannot repair damaged local state; using its backup copy", zap.Error(err))
		} else {
			s.log.Warn("repaired damaged local state from its backup copy", zap.String("file", path))
		}
	}
	return decodeParts(s.dir, version, backup)
}

// readBackup returns the data of the backup copy, and whether it is intact and belongs to version.
func (s *Store) readBackup(version int64) ([]byte, bool) {
	backup := backupEnvelope(version).Open(s.backup)
	if backup == nil {
		return nil, false
	}
	defer backup.Close()
	data, err := io.ReadAll(io.LimitReader(backup.Content(), maxVersionSize))
	return data, err == nil && backup.Matches(bytes.NewReader(data))
}

// writeBackup does not sync, because that would delay the launch of a worker. If a crash tears the copy, the next read rewrites it.
func (s *Store) writeBackup(version int64, data []byte) {
	if s.backup == "" {
		return
	}
	err := atomicfile.Stage(s.backup, 0o600, func(f *os.File) error {
		return backupEnvelope(version).Write(f, bytes.NewReader(data))
	})
	if err != nil {
		s.log.Warn("cannot write the backup copy of the local state", zap.Error(err))
	}
}
