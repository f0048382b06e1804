// SPDX-License-Identifier: Apache-2.0

// Package model is Nimbus's in-memory copy of the cluster state, together with the types that its parts pass to each other. It does
// no I/O.
//
// The invariant is that the model never knows more than the cluster state. Every change is written to ZooKeeper first and applied to
// the [Model] afterwards, so a crash between the two loses nothing: the next leader loads the change. [Model.Change] makes such a
// read, write and update atomic with respect to other changes.
//
// A [Topology] is immutable. An update replaces it, so a reader can keep one without holding a lock.
package model
