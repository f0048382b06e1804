// SPDX-License-Identifier: Apache-2.0

// Package catalog lists some of the entries of a task's state in that state itself, so that an operator can open without reading all of it.
//
// The catalog follows the batch of each checkpoint, and is written in the same batch. It has these entries, which are under the engine's
// prefix, so that builds without catalogs skip them:
//
//	"\x00catalog"          the version 1, the number of chunks as a uvarint, and the stamp
//	"\x00catalog" number   a chunk, numbered by 4 big-endian bytes; an empty one does not exist
//
// A chunk is a stateapi.Batch of puts. Each has the key of a listed entry, the length of its value as a uvarint, and that value's head.
//
// A catalog counts only if it has the expected stamp, which names the checkpoint, the task and the type of the state. A build without
// catalogs leaves an old one behind, and the operator then scans.
package catalog
