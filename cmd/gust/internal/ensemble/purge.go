// SPDX-License-Identifier: Apache-2.0

// This file deletes the snapshots and transaction logs that a newer snapshot has replaced. Apache ZooKeeper's own purge runs only once an
// hour, in which the workers' heartbeats can fill a volume.

package ensemble

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"hash/adler32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/sys/room"
)

const (
	// The name of a snapshot ends with the zxid at which it began, and that of a log with its first zxid.
	snapshotPrefix = "snapshot."
	logPrefix      = "log."

	// sealEnd ends a snapshot. The eight bytes before it hold the Adler-32 checksum of all earlier bytes.
	sealEnd   = "\x00\x00\x00\x01/"
	sealBytes = 8 + len(sealEnd)

	purgeEvery = time.Second
	// usualSnapshots is how many snapshots stay on a volume that has room, in case the newest is damaged later.
	usualSnapshots = 3
	// runningSnapshots is how many stay at least while the server runs, because a new leader rewrites the newest in place.
	runningSnapshots = 2
	// A log takes at most this part of the volume, and stays within these bounds.
	logsPerVolume = 16
	minLogBytes   = 1 << 20
	maxLogBytes   = 32 << 20
	// ZooKeeper pads a log in steps of this part of its limit. The padding counts towards the limit, so a step of half the limit or more
	// could cause a snapshot and a new log for each transaction.
	paddingsPerLog = 8
)

// logLimit returns the size of the log at which ZooKeeper takes a snapshot at the latest.
func logLimit(volume room.Space) uint64 {
	if volume.Size == 0 {
		return maxLogBytes
	}
	return min(max(volume.Size/logsPerVolume, minLogBytes), maxLogBytes)
}

// snapshotsToKeep gives up the older snapshots if the next log would leave the volume nearly full.
func snapshotsToKeep(volume room.Space) int {
	if volume.Fits(logLimit(volume)) {
		return usualSnapshots
	}
	return 1
}

func (m *Member) keepPurging(ctx context.Context) {
	for clock.Wait(ctx, purgeEvery) == nil {
		m.purge(runningSnapshots)
	}
}

// purgeBeforeStart makes room on a volume that may be full. A snapshot that the full volume has cut short may be all that can go.
func (m *Member) purgeBeforeStart() {
	if err := removeDamaged(filepath.Join(m.dir, dataDir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.log.Warn("cannot delete damaged snapshots", zap.Error(err))
	}
	m.purge(1)
}

// removeDamaged deletes the damaged snapshots that follow the newest intact one. The server must not be running.
func removeDamaged(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	snapshots := newestFirst(entries, snapshotPrefix)
	newest, found, err := oldestToKeep(dir, snapshots, 1)
	if !found {
		return err
	}
	for _, damaged := range snapshots[:slices.Index(snapshots, newest)] {
		if err := os.Remove(filepath.Join(dir, damaged.name)); err != nil {
			return err
		}
	}
	return nil
}

// purge keeps at least a number of snapshots. It only logs its errors, because the server can run without it. It needs no free space.
func (m *Member) purge(least int) {
	volume, err := room.OfFileSystem(m.dir)
	if err == nil {
		err = purgeDir(filepath.Join(m.dir, dataDir), max(snapshotsToKeep(volume), least))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.log.Warn("cannot delete old snapshots and logs", zap.Error(err))
	}
}

// purgeDir keeps so many intact snapshots, and the logs that they need.
func purgeDir(dir string, keep int) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	snapshots := newestFirst(entries, snapshotPrefix)
	if len(snapshots) <= keep {
		return nil
	}
	oldest, found, err := oldestToKeep(dir, snapshots, keep)
	if !found {
		return err
	}
	if err := regularfile.SyncDir(dir); err != nil {
		return err
	}
	for _, name := range replacedBy(oldest, snapshots, newestFirst(entries, logPrefix)) {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}

// dataFile is a snapshot or a log.
type dataFile struct {
	name string
	zxid uint64
}

func newestFirst(entries []fs.DirEntry, prefix string) []dataFile {
	var files []dataFile
	for _, entry := range entries {
		suffix, hasPrefix := strings.CutPrefix(entry.Name(), prefix)
		zxid, err := strconv.ParseUint(suffix, 16, 64)
		if hasPrefix && err == nil {
			files = append(files, dataFile{entry.Name(), zxid})
		}
	}
	slices.SortFunc(files, func(a, b dataFile) int { return cmp.Compare(b.zxid, a.zxid) })
	return files
}

// oldestToKeep returns the last of the newest intact snapshots. found is false if none is intact.
func oldestToKeep(dir string, snapshots []dataFile, keep int) (oldest dataFile, found bool, err error) {
	kept := 0
	for _, snapshot := range snapshots {
		intact, err := verifyAndSync(filepath.Join(dir, snapshot.name))
		if err != nil {
			return dataFile{}, false, err
		}
		if intact {
			oldest = snapshot
			kept++
		}
		if kept == keep {
			break
		}
	}
	return oldest, kept > 0, nil
}

// replacedBy returns the names of the files that a start from the given snapshot does not read. The logs come first, so that the old
// snapshots make the next purge finish one that was interrupted.
func replacedBy(base dataFile, snapshots, logs []dataFile) []string {
	var names []string
	// The last log that began before the snapshot may go on beyond it.
	if spanning := slices.IndexFunc(logs, func(log dataFile) bool { return log.zxid <= base.zxid }); spanning >= 0 {
		for _, log := range logs[spanning+1:] {
			names = append(names, log.name)
		}
	}
	for _, snapshot := range snapshots {
		if snapshot.zxid < base.zxid {
			names = append(names, snapshot.name)
		}
	}
	return names
}

// verifyAndSync reports whether a snapshot is complete and undamaged. It syncs one that is, which ZooKeeper does not.
func verifyAndSync(path string) (bool, error) {
	file, err := regularfile.Open(path)
	if err != nil {
		return false, err
	}
	defer func() { _ = file.Close() }() // It was only read.
	info, err := file.Stat()
	if err != nil {
		return false, err
	}
	contentBytes := info.Size() - int64(sealBytes)
	if contentBytes <= 0 {
		return false, nil
	}
	seal := make([]byte, sealBytes)
	if _, err := file.ReadAt(seal, contentBytes); err != nil {
		return false, err
	}
	if !bytes.HasSuffix(seal, []byte(sealEnd)) {
		return false, nil
	}
	checksum := adler32.New()
	if _, err := io.CopyN(checksum, file, contentBytes); err != nil {
		return false, err
	}
	if binary.BigEndian.Uint64(seal) != uint64(checksum.Sum32()) {
		return false, nil
	}
	return true, file.Sync()
}
