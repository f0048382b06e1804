// SPDX-License-Identifier: Apache-2.0

// Package bridge connects dataflows to Storm's components. A spout can be a source and a bolt a sink, whether it is written in Go or is a
// child process that speaks the multilang protocol. A named stream can be either.
//
// All of them are at least once. A spout's tuples are acked when a checkpoint that includes them is committed, and a checkpoint waits until
// the bolt has acked all earlier tuples. A rollback, or a move of the task, closes the spout or the bolt and creates another, like a restart
// of its worker in Storm. The new spout must then emit the tuples that were not acked, and the new bolt may receive some tuples again.
//
// The components run inside the dataflow's tasks, with no ackers and no groupings. They see the topology's configuration, but only their own
// tasks, which are numbered from 1. They cannot use keyed state.
package bridge
