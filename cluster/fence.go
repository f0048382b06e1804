// SPDX-License-Identifier: Apache-2.0

// This file sends every write to ZooKeeper, and fences those of a Nimbus.
//
// The invariant is that a Nimbus changes the cluster state only while it is the leader. An election entry that is the oldest stays the
// oldest for as long as it exists, and its name is never used again. A write that checks for that entry in the same transaction is
// therefore applied before any successor takes over, or not at all, however long its sender was paused.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/go-zookeeper/zk"
	"github.com/google/uuid"
)

// ErrFenced means that a write was refused because its sender is not the leader. Unless the error is also [ErrOutcomeUnknown], the
// write changed nothing.
var ErrFenced = errors.New("this Nimbus is not the leader any more")

// fence is what a fenced [State] knows of its part in the election.
type fence struct {
	// plain is the same session without the fence.
	plain *State
	// owner is the random beginning of the names of all entries that this Nimbus creates.
	owner string
	// entered is true once it has entered the election.
	entered atomic.Bool
	// entry is the name of the election entry that writes check, or nil.
	entry atomic.Pointer[string]
}

// Fenced returns a State for a Nimbus. It shares the session, but its writes fail with [ErrFenced] unless the election entry given to
// [State.SetFence] exists. The only exceptions are the calls that a standby needs, which say so.
func (s *State) Fenced() *State {
	id := uuid.NewString()
	fenced := *s
	fenced.fence = &fence{plain: s.unfenced(), owner: protectedPrefix + id[:uuidVersionAt] + fencedVersion + id[uuidVersionAt+1:uuidHalf]}
	return &fenced
}

// unfenced returns the State for a write that a standby may make.
func (s *State) unfenced() *State {
	if s.fence == nil {
		return s
	}
	return s.fence.plain
}

// SetFence makes the writes of a fenced State depend on an election entry, which the caller has seen to be the oldest.
func (s *State) SetFence(entry string) {
	if s.fence != nil {
		s.fence.entry.Store(&entry)
	}
}

// Fence returns the entry given to SetFence. It returns "" if there is none, or if a write has found it missing.
func (s *State) Fence() string {
	if s.fence == nil {
		return ""
	}
	if entry := s.fence.entry.Load(); entry != nil {
		return *entry
	}
	return ""
}

// CheckFence returns [ErrFenced] if a write would. It is for a change outside the cluster state, such as that of a local file.
func (s *State) CheckFence(ctx context.Context) error {
	if s.fence == nil {
		return nil
	}
	err := s.call(ctx, func() error {
		_, err := s.multi()
		return err
	})
	if err != nil {
		return fmt.Errorf("confirm the leadership: %w", err)
	}
	return nil
}

// multi performs operations in one transaction. It is part of a request, so it blocks and takes full paths.
func (s *State) multi(ops ...any) ([]zk.MultiResponse, error) {
	if s.fence == nil {
		return s.conn.Multi(ops...)
	}
	entry := s.fence.entry.Load()
	if entry == nil {
		return nil, ErrFenced
	}
	check := &zk.CheckVersionRequest{Path: s.root + leaderLockDir + "/" + *entry, Version: -1}
	results, err := s.conn.Multi(append([]any{check}, ops...)...)
	switch {
	case len(results) == 0:
		return nil, err
	case errors.Is(results[0].Error, zk.ErrNoNode):
		s.fence.entry.CompareAndSwap(entry, nil)
		return nil, ErrFenced
	default:
		return results[1:], err
	}
}

// apply is like multi for one operation, which needs no transaction if there is no fence.
func (s *State) apply(op any) (result zk.MultiResponse, err error) {
	if s.fence == nil {
		switch op := op.(type) {
		case *zk.CreateRequest:
			result.String, err = s.conn.Create(op.Path, op.Data, op.Flags, op.Acl)
			return result, err
		case *zk.SetDataRequest:
			result.Stat, err = s.conn.Set(op.Path, op.Data, op.Version)
			return result, err
		case *zk.DeleteRequest:
			return result, s.conn.Delete(op.Path, op.Version)
		}
	}
	results, err := s.multi(op)
	if len(results) > 0 {
		result = results[0]
	}
	return result, err
}

// setACL replaces the ACL of a znode, given its full path. A multi cannot contain this write, so the fence is checked just before it.
func (s *State) setACL(ctx context.Context, full string, acl []zk.ACL) error {
	if err := s.CheckFence(ctx); err != nil {
		return err
	}
	return s.call(ctx, func() error {
		_, err := s.conn.SetACL(full, acl, -1)
		return err
	})
}
