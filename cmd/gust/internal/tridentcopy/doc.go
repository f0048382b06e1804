// SPDX-License-Identifier: Apache-2.0

// Package tridentcopy copies the state that Trident keeps in ZooKeeper, below transactional.zookeeper.root, to another place.
//
// Each child of the root is the state of one spout, named by the id that was given to newStream. A spout that starts on a part of its
// state repeats or skips batches, so a copy must be complete and must not be older than its source:
//
//  1. The source is read twice, some seconds apart. If the readings differ, a topology still runs, and nothing is written.
//  2. Every spout's state is compared with the target. If one would lose data there, nothing is written.
//  3. Each spout's state is written in one transaction. Only a state that exceeds ZooKeeper's request limit needs several. A copy that is
//     interrupted between them leaves a subset of the source's nodes, which the next copy completes.
//  4. The source and the target are read once more, and must both equal the first reading.
//
// The source is never changed.
package tridentcopy
