// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"encoding/binary"
	"hash/adler32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/sys/room"
	"github.com/gust-stream/gust/internal/testbed"
)

func intactSnapshot() []byte {
	content := []byte("the znodes")
	return append(binary.BigEndian.AppendUint64(content, uint64(adler32.Checksum(content))), sealEnd...)
}

func TestPurgeKeepsWhatAStartNeeds(t *testing.T) {
	t.Parallel()
	const all = "currentEpoch log.1 log.11 log.21 log.9 snapshot.0 snapshot.10 snapshot.20 snapshot.8"
	unfinished := intactSnapshot()[:16]
	flipped := intactSnapshot()
	flipped[3] ^= 1
	for name, c := range map[string]struct {
		keep    int
		damaged map[string][]byte
		want    string
	}{
		"nothing is old":           {4, nil, all},
		"three snapshots":          {3, nil, "currentEpoch log.1 log.11 log.21 log.9 snapshot.10 snapshot.20 snapshot.8"},
		"one snapshot":             {1, nil, "currentEpoch log.11 log.21 snapshot.20"},
		"the newest is unfinished": {1, map[string][]byte{"snapshot.20": unfinished}, "currentEpoch log.11 log.21 log.9 snapshot.10 snapshot.20"},
		"the newest is damaged":    {1, map[string][]byte{"snapshot.20": flipped}, "currentEpoch log.11 log.21 log.9 snapshot.10 snapshot.20"},
		"none is intact":           {1, map[string][]byte{"snapshot.20": nil, "snapshot.10": nil, "snapshot.8": flipped, "snapshot.0": nil}, all},
	} {
		dir := t.TempDir()
		for file := range strings.FieldsSeq(all) {
			content, isDamaged := c.damaged[file]
			if !isDamaged {
				content = intactSnapshot()
			}
			testbed.Must(t, os.WriteFile(filepath.Join(dir, file), content, 0o600))
		}
		testbed.Must(t, purgeDir(dir, c.keep))
		entries, err := os.ReadDir(dir)
		testbed.Must(t, err)
		var left []string
		for _, entry := range entries {
			left = append(left, entry.Name())
		}
		if got := strings.Join(left, " "); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestADamagedSnapshotGoesOnlyIfAnOlderOneIsIntact(t *testing.T) {
	t.Parallel()
	unfinished := intactSnapshot()[:16]
	for want, older := range map[int][]byte{1: intactSnapshot(), 2: unfinished} {
		dir := t.TempDir()
		testbed.Must(t, os.WriteFile(filepath.Join(dir, "snapshot.10"), older, 0o600))
		testbed.Must(t, os.WriteFile(filepath.Join(dir, "snapshot.20"), unfinished, 0o600))
		testbed.Must(t, removeDamaged(dir))
		left, err := os.ReadDir(dir)
		testbed.Must(t, err)
		if len(left) != want {
			t.Errorf("%v are left, want %d files", left, want)
		}
	}
}

func TestTheVolumeDecidesWhatIsKept(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		volume    room.Space
		logBytes  uint64
		snapshots int
	}{
		{room.Space{}, 32 << 20, 3},
		{room.Space{Size: 1 << 30, Free: 1 << 29}, 32 << 20, 3},
		{room.Space{Size: 1 << 30, Free: 1 << 27}, 32 << 20, 1},
		{room.Space{Size: 64 << 20}, 4 << 20, 1},
	} {
		if got := logLimit(c.volume); got != c.logBytes {
			t.Errorf("%+v: got logs of %d bytes, want %d", c.volume, got, c.logBytes)
		}
		if got := snapshotsToKeep(c.volume); got != c.snapshots {
			t.Errorf("%+v: got %d snapshots, want %d", c.volume, got, c.snapshots)
		}
	}
}

func TestTheSnapshotThatAPurgeKeepsSurvivesAPowerCut(t *testing.T) {
	disk := testbed.NewPowerDisk(t)
	newest := filepath.Join(disk.Dir, "snapshot.10")
	testbed.Must(t, os.WriteFile(filepath.Join(disk.Dir, "snapshot.0"), intactSnapshot(), 0o600))
	testbed.Must(t, os.WriteFile(newest, intactSnapshot(), 0o600))
	testbed.Must(t, purgeDir(disk.Dir, 1))
	disk.Cut()
	disk.Reboot()
	got, err := os.ReadFile(newest)
	testbed.Must(t, err)
	if !slices.Equal(got, intactSnapshot()) {
		t.Errorf("got %q, want %q", got, intactSnapshot())
	}
}
