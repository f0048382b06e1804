// SPDX-License-Identifier: Apache-2.0

package server

import (
	"fmt"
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
