// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes disks, room and processors away from real members.

package ensemble

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/testbed"
)

func (l *lab) home(host int) string { return filepath.Join(l.dir, l.hosts[host]) }

func (l *lab) startMembers(hosts ...int) {
	for _, host := range hosts {
		l.startZookeeper(host, len(l.hosts))
	}
}

// crash kills members, and waits until their servers have ended too.
func (l *lab) crash(hosts ...int) {
	l.t.Helper()
	for _, host := range hosts {
		l.members[host].Kill()
		testbed.Until(l.t, "the end of the server", func() bool { return l.serverPID(host) == 0 })
	}
}

// serverPID returns 0 if the member has no JVM.
func (l *lab) serverPID(host int) int {
	pids, err := testbed.Of(l.home(host))
	testbed.Must(l.t, err)
	for _, pid := range pids {
		if slices.Contains(testbed.Argv(pid), "org.apache.zookeeper.server.quorum.QuorumPeerMain") {
			return pid
		}
	}
	return 0
}

func (l *lab) create(host int, path string) {
	l.t.Helper()
	_, err := l.connect(host).Create(path, nil, 0, zk.WorldACL(zk.PermAll))
	testbed.Must(l.t, err)
}

func (l *lab) expectEverywhere(path string) {
	l.t.Helper()
	l.await(roleQuorum, 0, 1, 2)
	for host := range l.hosts {
		if _, _, err := l.connect(host).Get(path); err != nil {
			l.t.Fatalf("read %s from host %d: %v", path, host, err)
		}
	}
}

// awaitDecision waits until an empty member has chosen to wait, or has joined a quorum.
func (l *lab) awaitDecision(host int) {
	l.t.Helper()
	testbed.Until(l.t, "the empty member to decide", func() bool {
		waits := strings.Contains(l.members[host].Output(), "may have the only copy")
		return waits || l.prober.probe(l.t.Context(), l.hosts[host]) == roleQuorum
	})
}

// wipe deletes the disk and the log of a member that does not run.
func (l *lab) wipe(host int) {
	l.t.Helper()
	testbed.Must(l.t, os.RemoveAll(l.home(host)), os.Remove(l.members[host].Log))
}

func TestEmptyMembersWaitForTheNewestCopy(t *testing.T) {
	l := newLab(t)
	l.startMembers(0, 1, 2)
	l.await(roleQuorum, 0, 1, 2)
	l.create(2, "/first")

	t.Log("two members are empty, and the only copy starts last")
	l.crash(0, 1, 2)
	l.wipe(0)
	l.wipe(1)
	l.startMembers(0, 1)
	l.awaitDecision(0)
	l.awaitDecision(1)
	l.startMembers(2)
	l.expectEverywhere("/first")

	t.Log("one member is empty, one is behind, and the only copy of a change starts last")
	l.crash(1)
	l.await(roleQuorum, 0, 2)
	l.create(2, "/second")
	l.crash(0, 2)
	l.wipe(0)
	l.startMembers(1)
	l.await(roleVoting, 1)
	l.startMembers(0)
	l.awaitDecision(0)
	l.startMembers(2)
	l.expectEverywhere("/second")
}

func TestSmallVolumesNeitherFillUpNorKeepMembersFromRestarting(t *testing.T) {
	const volumeMB = 64
	l := newLab(t)
	for host := range l.hosts {
		testbed.SmallDisk(t, l.home(host), fmt.Sprint(volumeMB, "m"))
	}
	l.startMembers(0, 1, 2)
	l.await(roleQuorum, 0, 1, 2)
	l.create(0, "/beat")
	conn := l.connect(0)
	const beatsPerMB = 4
	pace := time.NewTicker(time.Second / (8 * beatsPerMB))
	defer pace.Stop()
	for beat := range (volumeMB + 16) * beatsPerMB {
		<-pace.C
		if _, err := conn.Set("/beat", make([]byte, 1<<20/beatsPerMB), -1); err != nil {
			t.Fatalf("write after %d MB: %v", beat/beatsPerMB, err)
		}
	}
	l.create(0, "/last")
	// A log is at least half of its limit, including the padding.
	if snapshots := strings.Count(l.members[0].Output(), "Snapshotting:"); snapshots > volumeMB+16 {
		t.Errorf("%d snapshots were taken for %d MB of writes", snapshots, volumeMB+16)
	}

	l.crash(0, 1, 2)
	for host := range l.hosts {
		testbed.Fill(t, l.home(host))
	}
	l.startMembers(0, 1, 2)
	l.expectEverywhere("/last")
	l.create(0, "/after")
}

// The test freezes the elected member between its last vote and the opening of its port. It repeats the election if it misses that moment.
func TestAFollowerWaitsForALeaderThatIsSlowToListen(t *testing.T) {
	const (
		follower = 0
		leader   = 1
		slowness = 2 * time.Second
	)
	l := newLab(t)
	l.startMembers(0, 1, 2)
	l.await(roleQuorum, 0, 1, 2)
	l.crash(2)
	logged := func(host int, text string) bool { return strings.Contains(l.members[host].Output(), text) }
	testbed.Poll{Limit: 3 * time.Minute}.Until(t, "an election whose leader is late", func() bool {
		l.crash(follower, leader)
		testbed.Must(t, os.Remove(l.members[follower].Log), os.Remove(l.members[leader].Log))
		l.startMembers(follower, leader)
		testbed.Until(t, "the leader's JVM", func() bool { return l.serverPID(leader) != 0 })
		server := l.serverPID(leader)
		testbed.Poll{Every: 5 * time.Millisecond}.Until(t, "the follower's vote", func() bool {
			return logged(follower, "n.leader:2") || logged(follower, "LEADING")
		})
		testbed.Must(t, syscall.Kill(server, syscall.SIGSTOP))
		frozen := time.Now()
		testbed.Until(t, "the end of the freeze", func() bool { return time.Since(frozen) > slowness })
		testbed.Must(t, syscall.Kill(server, syscall.SIGCONT))
		return logged(follower, "Unexpected exception, tries=0")
	})
	l.await(roleQuorum, follower, leader)
	if logged(follower, "retries exceeded") {
		t.Error("the follower has given its leader up")
	}
}
