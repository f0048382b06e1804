// SPDX-License-Identifier: Apache-2.0

// This file reads one spout's state, and decides which requests turn one state into another.

package tridentcopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/go-zookeeper/zk"
)

const (
	// maxStateBytes bounds one spout's state, which is held in memory. Trident keeps a few small nodes for each partition.
	maxStateBytes = 256 << 20
	// maxRequestBytes keeps a transaction below ZooKeeper's default jute.maxbuffer of 1 MiB.
	maxRequestBytes = 900 << 10
	// nodeOverhead is more than the headers and the usual ACL of one node in a request.
	nodeOverhead = 200
)

// errInUse means that a state has changed while it was copied.
var errInUse = errors.New("it is changing, so a topology still uses it; kill that topology, wait until its workers have stopped, and run the command again")

type node struct {
	data    []byte
	acl     []zk.ACL
	version int32
}

// tree is a spout's state: its nodes by their paths below the spout's own node, which has the path "/".
type tree map[string]node

// read returns the tree at top, which is empty if top does not exist.
func read(ctx context.Context, conn *zk.Conn, top string) (tree, error) {
	t, size := tree{}, 0
	for queue := []string{"/"}; len(queue) > 0; queue = queue[1:] {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		name := queue[0]
		n, children, err := readNode(conn, path.Join(top, name))
		switch {
		case errors.Is(err, zk.ErrNoNode) && name == "/":
			return t, nil
		case errors.Is(err, zk.ErrNoNode):
			return nil, errInUse
		case errors.Is(err, zk.ErrNoAuth):
			return nil, fmt.Errorf("%s needs a login; pass the topology's with -c storm.zookeeper.topology.auth.payload=USER:PASSWORD", path.Join(top, name))
		case err != nil:
			return nil, fmt.Errorf("read %s: %w", path.Join(top, name), err)
		}
		t[name] = n
		size += len(name) + len(n.data) + nodeOverhead
		if size > maxStateBytes {
			return nil, fmt.Errorf("%s holds more than %d MB, which is too much for a Trident spout's state", top, maxStateBytes>>20)
		}
		for _, child := range children {
			queue = append(queue, path.Join(name, child))
		}
	}
	return t, nil
}

func readNode(conn *zk.Conn, name string) (n node, children []string, err error) {
	data, stat, err := conn.Get(name)
	if err != nil {
		return node{}, nil, err
	}
	if stat.EphemeralOwner != 0 {
		return node{}, nil, errors.New("it is an ephemeral node, which Trident never creates; is this the right root?")
	}
	n = node{data: data, version: stat.Version}
	n.acl, _, err = conn.GetACL(name)
	if err == nil && stat.NumChildren > 0 {
		children, _, err = conn.Children(name)
	}
	return n, children, err
}

// equal compares the names and data of all nodes.
func (t tree) equal(other tree) bool {
	return maps.EqualFunc(t, other, func(a, b node) bool { return bytes.Equal(a.data, b.data) })
}

// firstLoss names a node of the target whose data a copy of t would replace or delete. It returns "" if there is none.
func (t tree) firstLoss(target tree) string {
	for _, name := range slices.Sorted(maps.Keys(target)) {
		// Curator writes the client's address into the directories that it creates, so only leaves hold state.
		if n, ok := t[name]; !ok || !bytes.Equal(n.data, target[name].data) && !t.hasChildren(name) {
			return name
		}
	}
	return ""
}

func (t tree) hasChildren(name string) bool {
	for other := range t {
		if other != name && path.Dir(other) == name {
			return true
		}
	}
	return false
}

// transactions returns the requests that make the tree at top, which now is target, equal to t. Each request fails if its node has changed meanwhile.
func (t tree) transactions(top string, target tree) [][]any {
	var all [][]any
	size := maxRequestBytes
	add := func(request any, bytes int) {
		bytes += len(top) + nodeOverhead
		if size+bytes > maxRequestBytes {
			all, size = append(all, nil), 0
		}
		all[len(all)-1] = append(all[len(all)-1], request)
		size += bytes
	}
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(target))) { // children sort after their parents
		if _, kept := t[name]; !kept {
			add(&zk.DeleteRequest{Path: path.Join(top, name), Version: target[name].version}, len(name))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t)) {
		n := t[name]
		switch old, exists := target[name]; {
		case !exists:
			add(&zk.CreateRequest{Path: path.Join(top, name), Data: n.data, Acl: n.acl}, len(name)+len(n.data))
		case !bytes.Equal(old.data, n.data):
			add(&zk.SetDataRequest{Path: path.Join(top, name), Data: n.data, Version: old.version}, len(name)+len(n.data))
		}
	}
	return all
}
