// SPDX-License-Identifier: Apache-2.0

// Package table stores the keys and values of one namespace in an arena, as an extendible hash directory of
// segments. ../DESIGN.md specifies the layout. It takes the place of the HashMap in Storm's
// InMemoryKeyValueState.
//
// [Table] is the writer's side. It applies batches, resizes, splits and merges segments, and exports and
// installs their images. [Reader] is the side of other processes, which take no lock: a reader copies what it
// needs, and retries if the segment or the path to it has changed meanwhile. The inside of a segment belongs to
// stateapi/segment, and durability to stateapi/shard.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package table
