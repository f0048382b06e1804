// SPDX-License-Identifier: Apache-2.0

// This file turns ZooKeeper's one-shot watches into a loop that outlives sessions.

package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/go-zookeeper/zk"
)

// watchPause is the delay before a watch that could not be set is tried again, unless a new connection comes first.
const watchPause = time.Second

// watchChildren calls changed at once and after each change of a node's children, until ctx or the state ends. A node that is absent, as
// all are after ZooKeeper was rebuilt, has no children.
func (s *State) watchChildren(ctx context.Context, node string, changed func()) error {
	return s.keepWatch(ctx, func() (events <-chan zk.Event, err error) {
		_, _, events, err = s.conn.ChildrenW(s.root + node)
		if errors.Is(err, zk.ErrNoNode) {
			return s.watchAbsent(node)
		}
		return events, err
	}, changed)
}

// watchData calls changed with a node's data, nil if it is absent, at once and after each change, until ctx or the state ends.
func (s *State) watchData(ctx context.Context, node string, changed func([]byte)) error {
	var data []byte
	return s.keepWatch(ctx, func() (<-chan zk.Event, error) {
		var events <-chan zk.Event
		var err error
		data, _, events, err = s.conn.GetW(s.root + node)
		if errors.Is(err, zk.ErrNoNode) {
			data = nil
			return s.watchAbsent(node)
		}
		if data == nil {
			data = []byte{}
		}
		return events, err
	}, func() { changed(data) })
}

// watchAbsent sets a watch for the creation of a node.
func (s *State) watchAbsent(node string) (<-chan zk.Event, error) {
	exists, _, events, err := s.conn.ExistsW(s.root + node)
	if exists && err == nil {
		err = errAppeared
	}
	return events, err
}

// errAppeared means that a znode was created between two requests, so the watch must be set again.
var errAppeared = errors.New("the node has just appeared")

// keepWatch repeatedly sets a watch with read, and then calls changed. read runs in another goroutine, but never concurrently with changed.
//
// It also reads after every new connection and every new epoch, so changed may be called although nothing has changed.
func (s *State) keepWatch(ctx context.Context, read func() (<-chan zk.Event, error), changed func()) error {
	connected, stop := s.session.listen()
	defer stop()
	for {
		var events <-chan zk.Event
		err := s.call(ctx, func() (err error) {
			events, err = read()
			return err
		})
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, ErrClosed):
			return err
		case errors.Is(err, errAppeared):
			continue
		case err != nil:
			if err := s.await(ctx, connected, watchPause); err != nil {
				return err
			}
			continue
		}
		changed()
		select {
		case <-events: // a change or a broken session, and both call for another read
		case <-connected:
		case <-ctx.Done():
			return ctx.Err()
		case <-s.done:
			return ErrClosed
		}
	}
}
