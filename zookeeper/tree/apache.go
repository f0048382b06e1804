// SPDX-License-Identifier: Apache-2.0

// This file encodes the tree as a snapshot of Apache ZooKeeper, from which an ensemble can start.

package tree

import (
	"hash/adler32"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/zookeeper/jute"
)

// ApacheSnapshot returns the content of a snapshot file of Apache ZooKeeper 3. It leaves out the sessions and their ephemeral znodes,
// because Apache ZooKeeper derives other session passwords, and so no client could resume one.
func (t *Tree) ApacheSnapshot() []byte {
	const (
		formatVersion = 2
		noDatabaseID  = -1
		endMark       = "/"
	)
	var acls, nodes []byte
	aclIDs := map[*aclEntry]int64{}
	for _, path := range slices.Sorted(maps.Keys(t.nodes)) { // A parent must precede its children.
		n := t.nodes[path]
		if n.ephemeral() {
			continue
		}
		if aclIDs[n.acl] == 0 {
			aclIDs[n.acl] = int64(len(aclIDs) + 1)
			acls = jute.AppendLong(acls, aclIDs[n.acl])
			acls = jute.AppendACLs(acls, n.acl.list)
		}
		nodes = n.appendApache(nodes, aclIDs[n.acl])
	}
	b := jute.AppendInt([]byte("ZKSN"), formatVersion)
	b = jute.AppendLong(b, noDatabaseID)
	b = jute.AppendInt(b, 0) // sessions
	b = jute.AppendInt(b, int32(len(aclIDs)))
	b = slices.Concat(b, acls, nodes)
	b = jute.AppendString(b, endMark)
	b = jute.AppendLong(b, int64(adler32.Checksum(b)))
	return jute.AppendString(b, endMark)
}

func (n *node) appendApache(b []byte, aclID int64) []byte {
	b = jute.AppendString(b, strings.TrimSuffix(n.path, "/")) // The root's path is empty.
	b = jute.AppendBuffer(b, n.data)
	for _, v := range [...]int64{aclID, n.czxid, n.mzxid, n.ctime, n.mtime} {
		b = jute.AppendLong(b, v)
	}
	for _, v := range [...]int32{n.version, n.cversion, n.aversion} {
		b = jute.AppendInt(b, v)
	}
	b = jute.AppendLong(b, n.owner)
	return jute.AppendLong(b, n.pzxid)
}
