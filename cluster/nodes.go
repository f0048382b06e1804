// SPDX-License-Identifier: Apache-2.0

// This file holds the plain znode operations from which the typed calls are built. Paths are relative to the root.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/apache/thrift/lib/go/thrift"
	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/znode"
)

// get returns a node's data, or nil and no error when the node is absent.
func (s *State) get(ctx context.Context, node string) ([]byte, error) {
	data, stat, err := s.getStat(ctx, node)
	if stat != nil && data == nil {
		data = []byte{}
	}
	return data, err
}

// getStat returns a node's data and its state, which is nil when the node is absent.
func (s *State) getStat(ctx context.Context, node string) ([]byte, *zk.Stat, error) {
	var data []byte
	var stat *zk.Stat
	err := s.call(ctx, func() (err error) {
		data, stat, err = s.conn.Get(s.root + node)
		return err
	})
	if errors.Is(err, zk.ErrNoNode) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, fmt.Errorf("read %s: %w", node, err)
	}
	return data, stat, nil
}

// getSince returns the id of a node's last change, 0 when it is absent, and its data unless that id is the known one.
func (s *State) getSince(ctx context.Context, node string, known int64) ([]byte, int64, error) {
	var data []byte
	var stat *zk.Stat
	err := s.call(ctx, func() (err error) {
		if known != 0 {
			if _, stat, err = s.conn.Exists(s.root + node); err != nil || stat.Mzxid == known {
				return err
			}
		}
		data, stat, err = s.conn.Get(s.root + node)
		return err
	})
	if errors.Is(err, zk.ErrNoNode) {
		return nil, 0, nil
	}
	if err != nil {
		return nil, 0, fmt.Errorf("read %s: %w", node, err)
	}
	return data, stat.Mzxid, nil
}

// set writes a node, and creates it and its parents if necessary.
func (s *State) set(ctx context.Context, node string, data []byte) error {
	if err := znode.CheckSize(node, len(data)); err != nil {
		return err
	}
	err := s.change(ctx, func() error {
		_, err := s.apply(&zk.SetDataRequest{Path: s.root + node, Data: data, Version: -1})
		return err
	})
	if errors.Is(err, zk.ErrNoNode) {
		err = s.create(ctx, node, data, 0)
		if errors.Is(err, zk.ErrNodeExists) {
			return s.set(ctx, node, data)
		}
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", node, err)
	}
	return nil
}

// create makes a node, with its parents when they are absent. After a lost connection, ErrNodeExists can stem from its own first
// attempt, and a sequential node can be made twice.
func (s *State) create(ctx context.Context, node string, data []byte, flags int32) error {
	if err := znode.CheckSize(node, len(data)); err != nil {
		return err
	}
	request := func() error {
		_, err := s.apply(s.creation(s.root+node, data, flags))
		return err
	}
	err := s.change(ctx, request)
	if errors.Is(err, zk.ErrNoNode) {
		if err := s.mkdir(ctx, path.Dir(node)); err != nil {
			return err
		}
		err = s.change(ctx, request)
	}
	return err
}

// creation returns the operation that creates a node, given its full path.
func (s *State) creation(full string, data []byte, flags int32) *zk.CreateRequest {
	acl, _ := s.aclOf(strings.TrimPrefix(full, s.root), s.acl)
	return &zk.CreateRequest{Path: full, Data: data, Acl: acl, Flags: flags}
}

// mkdir makes a node and its parents; one that exists is left alone.
func (s *State) mkdir(ctx context.Context, node string) error {
	full := s.root
	if node != "/" {
		full += node
	}
	for end := 1; end <= len(full); end++ {
		if end < len(full) && full[end] != '/' {
			continue
		}
		err := s.call(ctx, func() error {
			exists, _, err := s.conn.Exists(full[:end])
			if s.cfg.Guest && errors.Is(err, zk.ErrNoAuth) {
				return nil // it exists, and belongs to the daemons
			}
			if err != nil || exists {
				return err
			}
			_, err = s.apply(s.creation(full[:end], nodeMark(), 0))
			return err
		})
		if err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return fmt.Errorf("make %s: %w", full[:end], err)
		}
	}
	return nil
}

// children returns a node's children, none when it is absent.
func (s *State) children(ctx context.Context, node string) ([]string, error) {
	var names []string
	err := s.call(ctx, func() (err error) {
		names, _, err = s.conn.Children(s.root + node)
		return err
	})
	if errors.Is(err, zk.ErrNoNode) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", node, err)
	}
	return names, nil
}

// remove deletes a node and everything below it; one that is absent is no error.
func (s *State) remove(ctx context.Context, node string) error {
	err := s.change(ctx, func() error {
		_, err := s.apply(&zk.DeleteRequest{Path: s.root + node, Version: -1})
		return err
	})
	if errors.Is(err, zk.ErrNotEmpty) {
		names, err := s.children(ctx, node)
		if err != nil {
			return err
		}
		for _, name := range names {
			if err := s.remove(ctx, node+"/"+name); err != nil {
				return err
			}
		}
		return s.remove(ctx, node)
	}
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return fmt.Errorf("remove %s: %w", node, err)
	}
	return nil
}

// setEphemeral creates a node for the lifetime of this session. It replaces a node of the same name from another session, which
// happens if a killed process restarts before its old session has expired.
func (s *State) setEphemeral(ctx context.Context, node string, data []byte) error {
	if err := znode.CheckSize(node, len(data)); err != nil {
		return err
	}
	var err error
	for range batchTries {
		if err = s.tryEphemeral(ctx, node, data); !errors.Is(err, zk.ErrNodeExists) && !errors.Is(err, zk.ErrNoNode) {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", node, err)
	}
	return nil
}

// tryEphemeral fails with ErrNodeExists or ErrNoNode if the node came or went between two of its requests.
func (s *State) tryEphemeral(ctx context.Context, node string, data []byte) error {
	var written zk.MultiResponse
	err := s.call(ctx, func() (err error) { // unlike other writes, this may be retried in a new session
		written, err = s.apply(&zk.SetDataRequest{Path: s.root + node, Data: data, Version: -1})
		return err
	})
	switch {
	case errors.Is(err, zk.ErrNoNode):
		return s.create(ctx, node, data, zk.FlagEphemeral)
	case err != nil || written.Stat.EphemeralOwner == s.conn.SessionID():
		return err
	}
	err = s.call(ctx, func() error { // one transaction, so that the node never appears to be missing
		_, err := s.multi(&zk.DeleteRequest{Path: s.root + node, Version: -1}, s.creation(s.root+node, data, zk.FlagEphemeral))
		return err
	})
	if errors.Is(err, zk.ErrNotEmpty) { // it was replaced by a persistent node with children
		return errors.Join(s.remove(ctx, node), s.create(ctx, node, data, zk.FlagEphemeral))
	}
	return err
}

// put encodes a struct and writes it to a child of dir.
func (s *State) put(ctx context.Context, dir, name string, value thrift.TStruct) error {
	node, err := znode.Child(dir, name)
	if err != nil {
		return err
	}
	data, err := s.format.Encode(ctx, value)
	if err != nil {
		return err
	}
	return s.set(ctx, node, data)
}

// fetch reads a node into value and says whether the node was there.
func (s *State) fetch(ctx context.Context, node string, value thrift.TStruct) (bool, error) {
	data, err := s.get(ctx, node)
	if err != nil || data == nil {
		return false, err
	}
	if err := Decode(ctx, data, value); err != nil {
		return false, fmt.Errorf("read %s: %w", node, err)
	}
	return true, nil
}

// drop removes a child of dir with everything below it.
func (s *State) drop(ctx context.Context, dir, name string) error {
	node, err := znode.Child(dir, name)
	if err != nil {
		return err
	}
	return s.remove(ctx, node)
}
