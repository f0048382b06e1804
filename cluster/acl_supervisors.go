// SPDX-License-Identifier: Apache-2.0

// This file lists what supervisors may do with znodes if they have a login of their own (gust.zookeeper.supervisorACL).
//
// Their workers can read that login, so it gives nothing that controls a topology, a peer site or a drain. In particular it cannot create a
// child of the root. Nimbus therefore creates the znodes that supervisors write to or watch. What a supervisor says about itself counts only
// in its home (homes.go).

package cluster

import (
	"context"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/znode"
)

const (
	reads     = zk.PermRead
	removes   = zk.PermRead | zk.PermDelete
	addsTo    = zk.PermRead | zk.PermCreate | zk.PermDelete
	ownsBelow = addsTo | zk.PermWrite
)

// supervisorZnode has the permissions of supervisors for a znode, and for those below it.
type supervisorZnode struct {
	path        string
	self, below int32
	// isPrepared is set if Nimbus creates the znode.
	isPrepared bool
}

// supervisorZnodes lists a znode before its parent. The packages that own the paths cannot be imported here, and a test of the chart runs
// supervisors with this list.
func supervisorZnodes() []supervisorZnode {
	return []supervisorZnode{
		{path: supervisorsDir, self: addsTo, below: ownsBelow},
		{path: stormsDir, self: reads},
		{path: leaderLockDir, self: reads, below: reads},
		{path: assignmentsDir, self: reads, below: reads},
		{path: profilerDir, self: reads, below: removes},
		{path: secretsDir + "/SUPERVISOR", self: reads, below: reads},
		{path: pendingMigrationNode, self: reads},
		{path: moveAnswerNode, self: reads | zk.PermWrite},
		{path: znode.HomesDir, self: reads | zk.PermCreate, below: reads, isPrepared: true},
		{path: "/gust-duplicates", self: addsTo, below: ownsBelow, isPrepared: true},
		{path: "/gust-state", self: addsTo, below: ownsBelow, isPrepared: true},
		{path: "/gust-copies/peers", self: addsTo, below: ownsBelow, isPrepared: true},
		{path: "/gust-copies/reports", self: addsTo, below: ownsBelow, isPrepared: true},
		{path: "/gust-copies/claims", self: addsTo, below: ownsBelow, isPrepared: true},
		{path: "/gust-copies/letters", self: reads | zk.PermCreate, below: removes, isPrepared: true},
		{path: "/gust-copies", self: reads, below: reads},
		{path: "/gust-spans", self: reads, below: reads},
		{path: "/gust-depot", self: reads},
	}
}

// supervisorRights returns the permissions of supervisors for a znode, which are 0 for most.
func supervisorRights(node string) int32 {
	if node == "" {
		return reads
	}
	for _, z := range supervisorZnodes() {
		if node == z.path {
			return z.self
		}
		if strings.HasPrefix(node, z.path+"/") {
			return z.below
		}
	}
	return 0
}

// isSupervisorOnly reports whether this client has the supervisors' own login.
func (c Config) isSupervisorOnly() bool {
	return c.SupervisorACL != "" && c.SupervisorACL == c.DigestID()
}

// prepareForSupervisors creates the znodes that supervisors with their own login cannot.
func (s *State) prepareForSupervisors(ctx context.Context) error {
	if s.cfg.SupervisorACL == "" {
		return nil
	}
	for _, z := range supervisorZnodes() {
		if !z.isPrepared {
			continue
		}
		if err := s.mkdir(ctx, z.path); err != nil {
			return err
		}
	}
	return nil
}

// prepareMoveAnswer creates the znode in which a supervisor with its own login answers a migration.
func (s *State) prepareMoveAnswer(ctx context.Context) error {
	if s.cfg.SupervisorACL == "" {
		return nil
	}
	return znode.SetJSON(ctx, s.Nodes(), moveAnswerNode, MoveAnswer{})
}
