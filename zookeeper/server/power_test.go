// SPDX-License-Identifier: Apache-2.0

package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestPowerLoss(t *testing.T) {
	t.Parallel()
	for name, snapshotBytes := range map[string]int64{"Log": 0, "Snapshots": 4 << 10} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := testbed.NewPowerDisk(t)
			dir, data := filepath.Join(disk.Dir, "local", "zookeeper"), strings.Repeat("x", 1000)
			s := start(t, dir, func(c *Config) { c.SnapshotBytes = snapshotBytes })
			c, _ := connect(t, s.addr, wait)
			acknowledged := 0
			often.Until(t, "enough is written, and with snapshots the first log is deleted", func() bool {
				if _, err := c.Create(fmt.Sprint("/n", acknowledged), []byte(data), 0, zk.WorldACL(zk.PermAll)); err != nil {
					t.Fatal(err)
				}
				acknowledged++
				first, _ := filepath.Glob(filepath.Join(dir, logName(1)))
				return acknowledged >= 30 && (snapshotBytes == 0 || len(first) == 0)
			})
			disk.Cut()
			_ = s.stop() // it cannot write any more
			c.Close()
			disk.Reboot()

			c, _ = connect(t, start(t, dir, nil).addr, wait)
			for n := range acknowledged {
				if got, _, err := c.Get(fmt.Sprint("/n", n)); err != nil || string(got) != data {
					t.Fatalf("node %d of %d has %d bytes after the power loss: %v", n, acknowledged, len(got), err)
				}
			}
		})
	}
}

// fillBlock lets the log end with a block. A loop device may report a write as done of which only the first block has succeeded.
func fillBlock(t *testing.T, c *zk.Conn, dir string) {
	t.Helper()
	const block = 4096
	create := func(path string, size int64) (logEnd int64) {
		_, err := c.Create(path, make([]byte, size), 0, zk.WorldACL(zk.PermAll))
		text, readErr := os.ReadFile(filepath.Join(dir, markName))
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		return readMark(text).off
	}
	first := create("/a", 0)
	second := create("/b", 0)
	overhead := second - first
	if end := create("/c", block-second-overhead); end != block {
		t.Fatalf("the log ends at %d", end)
	}
}

func TestWhatIsKeptAfterAFailedSyncIsOnTheDisk(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	disk := testbed.NewThinDisk(t)
	dir := filepath.Join(disk.Dir, "zookeeper")
	s := start(t, dir, nil)
	c, _ := connect(t, s.addr, wait)
	fillBlock(t, c, dir)
	repair := disk.FailSyncs()
	if _, err := c.Create("/unsynced", []byte(strings.Repeat("x", 256<<10)), 0, zk.WorldACL(zk.PermAll)); err == nil {
		t.Fatal("the sync has not failed")
	}
	_ = s.stop() // it cannot write
	c.Close()
	repair()

	s = start(t, dir, nil)
	c, _ = connect(t, s.addr, wait)
	_, err := c.Create("/later", nil, 0, zk.WorldACL(zk.PermAll))
	c.Close()
	// The backup copy is never synced, so a power loss may take it.
	if err := errors.Join(err, s.stop(), os.Remove(backupPath(filepath.Join(dir, logName(1))))); err != nil {
		t.Fatal(err)
	}
	disk.Remount()

	c, _ = connect(t, start(t, dir, nil).addr, wait)
	if _, _, err := c.Get("/later"); err != nil {
		t.Errorf("the acknowledged node: %v", err)
	}
}
