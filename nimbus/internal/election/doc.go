// SPDX-License-Identifier: Apache-2.0

// Package election elects the leading Nimbus, and tells the other parts whether this one may act.
//
// Each Nimbus creates an ephemeral znode, and the one with the oldest znode leads. This is Curator's LeaderLatch, so Storm's Nimbus can
// take part. Two invariants hold:
//
//   - A Nimbus writes only while its entry exists, which ZooKeeper checks with each write (cluster.State.Fenced).
//   - A Nimbus answers from its model only in the session epoch in which it loaded that model. When the epoch changes, [Elector.Ready]
//     is false at once, because another Nimbus may have led in between. The Elector then enters the election again.
//
// An entry normally lasts until its session expires. Because of the first invariant it is safe to remove it earlier, which a Nimbus
// does when the port of another begins to refuse connections (evict.go). That replaces a dead leader, and keeps writes from waiting for
// replicas on a dead standby. If the evicted Nimbus is alive after all, it finds its entry missing and enters again as a standby.
//
// A Nimbus whose turn has come goes to the end of the queue if another candidate has more of the running topologies' blobs, or if its
// takeovers keep failing, as they may with a read-only disk.
//
// A takeover that fails or crashes halfway needs no repair, because the next one starts again from the cluster state.
package election
