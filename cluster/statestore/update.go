// SPDX-License-Identifier: Apache-2.0

// This file writes Nimbus's decisions: new records, the removal of answered reports, and notifications.

package statestore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/stateapi/replica"
)

// ErrChanged reports that a record or report on which an update was based has changed since it was read.
var ErrChanged = errors.New("the cluster state has changed meanwhile")

// maxUpdates is the number of updates in one transaction.
const maxUpdates = 100

// Update is a decision of Nimbus about one task's state. Old is the record on which the decision was based.
type Update struct {
	Old     Record
	New     replica.SetRecord // a record without a primary (Config.Owner) removes the state
	Answers []Report          // the reports that this update answers and deletes
	Tell    []replica.Peer    // the supervisors to notify
}

// Written returns the record as it is stored once the update has been applied.
func (u Update) Written() Record {
	switch {
	case u.New.Config.Owner == "":
		return Record{Word: u.New}
	case u.keepsRecord():
		return u.Old
	}
	return Record{u.New, u.Old.changes + 1}
}

// keepsRecord reports whether the record stays unchanged, so that the update only deletes reports and notifies.
func (u Update) keepsRecord() bool { return u.Old.changes > 0 && u.New.Same(u.Old.SetRecord()) }

// Removes reports whether the update discards a history and leaves the task without a state.
func (u Update) Removes() bool {
	return !u.New.Exists() && len(u.New.Discarded) > 0 && !u.New.Same(u.Old.SetRecord())
}

// Apply writes the new records, deletes the reports that they answer, and creates the notifications. Each update is atomic, but a long list
// takes several transactions.
//
// ErrChanged means that some updates were not written, because another Nimbus has changed a record or a supervisor has replaced or
// withdrawn a report. The caller must then read everything again.
func (s *Store) Apply(ctx context.Context, updates []Update) error {
	for part := range slices.Chunk(updates, maxUpdates) {
		if err := s.writeRemovals(ctx, part); err != nil {
			return fmt.Errorf("write removals of keyed states: %w", err)
		}
		if err := s.applyAtomically(ctx, part); err != nil {
			return fmt.Errorf("write replica-set records: %w", err)
		}
	}
	return nil
}

// applyAtomically writes updates in one transaction, or halves the list until each part fits into one.
func (s *Store) applyAtomically(ctx context.Context, updates []Update) error {
	b := transaction{nodes: s.nodes, notifications: map[replica.Peer][]replica.SetRecord{}}
	for _, update := range updates {
		if err := b.add(update); err != nil {
			return err
		}
	}
	for _, to := range slices.Sorted(maps.Keys(b.notifications)) {
		if err := b.addNotification(to); err != nil {
			return err
		}
	}
	err := znode.CheckSize(recordsDir, b.size)
	half := len(updates) / 2
	if err != nil && half > 0 {
		if err := s.applyAtomically(ctx, updates[:half]); err != nil {
			return err
		}
		return s.applyAtomically(ctx, updates[half:])
	}
	if err == nil {
		err = b.addRemovedEpoch(ctx)
	}
	if err == nil && len(b.ops) > 0 {
		err = b.write(ctx)
	}
	return err
}

// transaction collects the operations of one atomic multi request.
type transaction struct {
	nodes         znode.Conn
	ops           []any
	size          int
	after         uint64 // the highest epoch among the removed states
	notifications map[replica.Peer][]replica.SetRecord
}

func (b *transaction) write(ctx context.Context) error {
	write := func() error { return b.nodes.Multi(b.ops...) }
	err := b.nodes.Write(ctx, write)
	if errors.Is(err, zk.ErrNoNode) { // a parent may be missing, as before the first notification to a supervisor
		for to := range b.notifications {
			if err := b.nodes.Mkdir(ctx, notificationsDir+"/"+string(to)); err != nil {
				return err
			}
		}
		if err := b.nodes.Mkdir(ctx, recordsDir); err != nil {
			return err
		}
		err = b.nodes.Write(ctx, write)
	}
	if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNodeExists) || errors.Is(err, zk.ErrBadVersion) {
		return ErrChanged
	}
	return err
}

// add adds the operations of one update, and queues its notifications.
func (b *transaction) add(update Update) error {
	node, err := znode.Child(recordsDir, update.New.Def.Key())
	if err != nil {
		return err
	}
	data, err := znode.PackJSON(update.New)
	if err != nil {
		return err
	}
	full := b.nodes.Root() + node
	switch {
	case update.New.Config.Owner == "" && update.Old.changes > 0:
		b.ops = append(b.ops, &zk.DeleteRequest{Path: full, Version: update.Old.changes - 1})
		b.after = max(b.after, update.New.Config.Epoch)
	case update.New.Config.Owner == "", update.keepsRecord(): // only the reports are deleted
	case update.Old.changes > 0:
		b.ops = append(b.ops, &zk.SetDataRequest{Path: full, Data: data, Version: update.Old.changes - 1})
	default:
		b.ops = append(b.ops, &zk.CreateRequest{Path: full, Data: data, Acl: b.nodes.ACL()})
	}
	b.size += len(data) + len(full) + znode.OpCost
	for _, r := range update.Answers {
		b.size += len(full) + znode.OpCost
		b.ops = append(b.ops, &zk.DeleteRequest{Path: b.nodes.Root() + r.node(), Version: r.changes - 1})
	}
	for _, to := range update.Tell {
		b.notifications[to] = append(b.notifications[to], update.New)
	}
	return nil
}

// addRemovedEpoch raises the stored highest epoch of removed states, if this transaction removes a state with a higher one.
func (b *transaction) addRemovedEpoch(ctx context.Context) error {
	if b.after == 0 {
		return nil
	}
	after, changes, err := znode.ReadJSON[uint64](ctx, b.nodes, removedEpochNode)
	if err != nil || after >= b.after {
		return err
	}
	data, err := znode.PackJSON(b.after)
	if err != nil {
		return err
	}
	if changes == 0 {
		b.ops = append(b.ops, &zk.CreateRequest{Path: b.nodes.Root() + removedEpochNode, Data: data, Acl: b.nodes.ACL()})
	} else {
		b.ops = append(b.ops, &zk.SetDataRequest{Path: b.nodes.Root() + removedEpochNode, Data: data, Version: changes - 1})
	}
	return nil
}

// addNotification adds one notification with all records that are queued for a supervisor.
func (b *transaction) addNotification(to replica.Peer) error {
	dir, err := znode.Child(notificationsDir, string(to))
	if err != nil {
		return err
	}
	data, err := znode.PackJSON(b.notifications[to])
	if err != nil {
		return err
	}
	b.size += len(data) + len(dir) + znode.OpCost
	b.ops = append(b.ops, &zk.CreateRequest{Path: b.nodes.Root() + dir + "/", Data: data, Acl: b.nodes.ACL(), Flags: zk.FlagSequence})
	return nil
}
