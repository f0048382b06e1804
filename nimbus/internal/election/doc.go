// SPDX-License-Identifier: Apache-2.0

// Package election elects the leading Nimbus, and tells the other parts whether this one may act.
//
// Each Nimbus creates an ephemeral znode, and the one with the oldest znode leads. The invariant is that a Nimbus answers from its
// model only in the session epoch in which it loaded that model. When the epoch changes, [Elector.Ready] is false at once, because
// another Nimbus may have led in between. The Elector then resigns, enters the election again, and reloads everything if it wins.
//
// A takeover that fails or crashes halfway needs no repair, because the next one starts again from the cluster state.
package election
