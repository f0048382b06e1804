// SPDX-License-Identifier: Apache-2.0

package nimbus_test

// This file tests the problem that nearly full file systems raise.

import (
	"os"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/zookeeper/server"
)

// awaitLowSpace waits until space-low is listed once, and has all these words.
func awaitLowSpace(t *testing.T, site *nimbustest.Site, before func(), words ...string) {
	t.Helper()
	c := site.Client(t)
	var texts []string
	testbed.Poll{Explain: func() string { return strings.Join(texts, "\n") }}.Until(t, "one problem with "+strings.Join(words, ", "), func() bool {
		before()
		overview, _ := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{})
		texts = nil
		for _, p := range overview.Problems {
			if p.Kind == "space-low" {
				texts = append(texts, strings.Join([]string{string(p.Severity), p.What, p.Why, p.Advice}, ": "))
			}
		}
		found := len(texts) == 1
		for _, word := range words {
			found = found && strings.Contains(texts[0], word)
		}
		return found
	})
}

func TestAFullDiskOfANimbusIsAProblem(t *testing.T) {
	t.Parallel()
	for _, role := range []string{"leader", "standby"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			testbed.SmallDisk(t, dir, "8m")
			small := nimbustest.Options{Conf: config.Conf{config.StormLocalDir: dir}}
			var leader *nimbustest.Site
			if role == "leader" {
				leader = nimbustest.Start(t, small)
			} else {
				leader = nimbustest.Start(t, nimbustest.Options{})
				leader.AddNimbus(t, small)
			}
			filler := testbed.Fill(t, dir)
			awaitLowSpace(t, leader, func() {}, "critical: the file system of "+dir, "100 % used", "enlarge")
			if err := os.Truncate(filler, 7<<20); err != nil {
				t.Fatal(err)
			}
			awaitLowSpace(t, leader, func() {}, "warning", dir)
		})
	}
}

func TestAllNearlyFullMachinesAreOneProblem(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	site := nimbustest.Start(t, nimbustest.Options{})
	site.SupervisorOn(t, "a", "127.0.0.2", nil, 6700)
	site.SupervisorOn(t, "b", "127.0.0.3", nil, 6700)
	c := site.Client(t)
	const gib = 1 << 30
	growing := uint64(1 * gib)
	report := func() {
		growing -= 1 << 10
		for id, free := range map[string]uint64{"a": growing, "b": 20 * gib} {
			room := monitor.Room{Supervisor: id, Volumes: []monitor.Volume{
				{Dir: "/dev/shm/gust", Tables: true, Size: 100 * gib, Free: free}, {Dir: "/var/lib/storm", Size: 200 * gib, Free: 42 * gib},
			}}
			if err := room.Report(t.Context(), c); err != nil {
				t.Fatal(err)
			}
		}
	}
	awaitLowSpace(t, site, report, "warning: the file system of /dev/shm/gust on 127.0.0.2 is 99 % used", "it grows by", "on 127.0.0.3 (80 %)", "gust move")
	overview, err := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{})
	for _, p := range overview.Problems {
		if strings.Contains(p.Why, "/var/lib/storm") {
			t.Errorf("a disk that is 79 %% used is named: %s", p.Why)
		}
	}
	if err != nil {
		t.Error(err)
	}
}

func TestAFullDiskOfZooKeeperIsAProblem(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testbed.SmallDisk(t, dir, "128m")
	testbed.Must(t, os.Truncate(testbed.Fill(t, dir), 126<<20))
	zk, err := server.New(server.Config{Addr: testbed.Addr(t), Dir: dir}, zap.NewNop())
	testbed.Must(t, err)
	addr, err := zk.Listen()
	testbed.Must(t, err)
	nimbustest.Background(t, "ZooKeeper", zk.Run)
	site := nimbustest.Start(t, nimbustest.Options{ZooKeeper: addr.String()})
	awaitLowSpace(t, site, func() {}, "the file system of ZooKeeper's data on "+nimbustest.Host, "ZooKeeper cannot work")
}
