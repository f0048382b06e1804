// SPDX-License-Identifier: Apache-2.0

// Package mirror keeps the data of a site's active gateway on the disks of its standbys. Storm has no equivalent.
//
// The data consists of items: tuple buffers, named streams and remote replicas. This package decides when an acknowledgement
// waits for a standby (item.go), and ships the journals of the first two kinds (log_source.go, logs.go). Package remotereplica sends its
// replicas with the stream that it uses between sites.
//
// A standby dials the active gateway, which then opens one multiplexed stream for each item (set.go, standby.go). Each pair of an
// item and a standby passes through these stages:
//
//  1. The standby catches up. Acknowledgements do not wait for it.
//  2. After a short round of changes, every acknowledgement waits until a later round is durable on the standby. An item that is
//     created while the standby is connected begins here.
//  3. After such a round, the standby is in sync: it has everything that was ever acknowledged.
//  4. If the stream fails, or an acknowledgement has waited for Config.Timeout, the pair is back in stage 1.
//
// A standby cannot know whether it is in sync. That does not matter for tuples, which may be delivered twice, so it always sends
// those that it has. A stream or a replica, however, must not continue from an outdated mirror. Their ledgers in the cluster state
// therefore name the Holders, and nothing is acknowledged while the ledger names other standbys than those in sync. A gateway that
// has been replaced cannot write a ledger, and does not go on without a standby (Config.Lasts).
//
// A standby deletes a mirror only if the gateway from which it came has replaced it with a complete one, or reports that the item
// is gone. When any other disk becomes the active one, the mirrors are promoted: they become the standby's own data, which it
// serves if it is elected and hands over otherwise.
package mirror
