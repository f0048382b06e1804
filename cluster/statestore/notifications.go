// SPDX-License-Identifier: Apache-2.0

// This file delivers changed records to the supervisors that they concern.

package statestore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/stateapi/replica"
)

// WatchNotifications passes the records that Nimbus sends to a supervisor to deliver, in order, until ctx ends. A notification is deleted
// after its delivery, so a crash in between delivers it again.
func (s *Store) WatchNotifications(ctx context.Context, supervisorID string, deliver func(replica.SetRecord)) error {
	dir, err := znode.Child(notificationsDir, supervisorID)
	if err != nil {
		return err
	}
	if err := s.nodes.Mkdir(ctx, dir); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	err = s.nodes.WatchChildren(ctx, dir, func() {
		if err := s.deliverNotifications(ctx, dir, deliver); err != nil {
			cancel(err)
		}
	})
	if errors.Is(err, context.Canceled) {
		err = context.Cause(ctx)
	}
	return err
}

func (s *Store) deliverNotifications(ctx context.Context, dir string, deliver func(replica.SetRecord)) error {
	names, err := s.nodes.SortedChildren(ctx, dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		records, changes, err := znode.ReadJSON[[]replica.SetRecord](ctx, s.nodes, dir+"/"+name)
		if err != nil && changes > 0 {
			s.nodes.Log().Warn("a keyed-state notification cannot be decoded; reading all replica-set records instead", zap.Error(err))
			records, err = s.allRecords(ctx)
		}
		if err != nil {
			return err
		}
		for _, w := range records {
			deliver(w)
		}
		if err := s.nodes.Remove(ctx, dir+"/"+name); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) allRecords(ctx context.Context) ([]replica.SetRecord, error) {
	all, _, err := s.Records(ctx)
	records := make([]replica.SetRecord, len(all))
	for i := range all {
		records[i] = all[i].SetRecord()
	}
	return records, err
}

// PruneNotifications removes the notifications of supervisors that are unregistered in two consecutive calls. It returns the supervisors
// that are unregistered for the first time, and the next call takes those as before. A supervisor that returns misses nothing, because it
// reads the records of its states after each SetHost.
func (s *Store) PruneNotifications(ctx context.Context, before []string) (absent []string, err error) {
	ids, err := s.nodes.SortedChildren(ctx, notificationsDir)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		dir := notificationsDir + "/" + id
		notifications, err := s.nodes.SortedChildren(ctx, dir) // listed first, so that a notification written after the supervisor returns is kept
		if err != nil {
			return nil, err
		}
		_, registered, err := s.Host(ctx, id)
		switch {
		case registered:
			continue
		case err != nil:
			return nil, err
		case !slices.Contains(before, id):
			absent = append(absent, id)
			continue
		}
		for _, name := range notifications {
			if err := s.nodes.Remove(ctx, dir+"/"+name); err != nil {
				return nil, err
			}
		}
		err = s.nodes.Write(ctx, func() error { return s.nodes.Multi(&zk.DeleteRequest{Path: s.nodes.Root() + dir, Version: -1}) })
		if err != nil && !errors.Is(err, zk.ErrNotEmpty) && !errors.Is(err, zk.ErrNoNode) {
			return nil, fmt.Errorf("remove %s: %w", dir, err)
		}
	}
	return absent, nil
}
