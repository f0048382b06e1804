// SPDX-License-Identifier: Apache-2.0

// Package dataflow builds stream processing jobs from typed operators, with event time and exactly-once results.
//
// A job starts with [New]. [From] adds a source and returns a [Stream], functions such as [Map] and [Filter] derive streams from it, and
// [To] writes a stream to a sink. Mistakes in the graph are reported together, with the operators' names, when the dataflow is built.
// Package dataflowtest runs a dataflow in a test.
//
// # Names
//
// Sources, sinks and keyed operators have state, and so need a name. A new build of a job finds the state of the old one by these names.
// A name has up to 64 ASCII letters, digits, hyphens and underscores, and begins with a letter or a digit.
//
// # Event time
//
// A source gets event time from the option [EventTime]. Each of its splits finishes a period of time when it has read a record that is
// later by the bound for out-of-order records, when it marks the period, when it is idle ([IdleAfter]), or when it ends. A window fires as
// soon as all splits have finished its period. A record in a period that its own split has finished is late; see [Late].
//
// # Records
//
// Records are encoded when they go to another worker or into state. Their types may consist of booleans, numbers, strings, arrays, slices,
// maps, pointers, structs and time.Time. A type can define its own encoding with the methods of encoding.BinaryAppender or
// encoding.BinaryMarshaler, and of encoding.BinaryUnmarshaler.
//
// # Failures
//
// After an error or a panic in an operator, a job on a cluster rolls back to its last checkpoint and tries again. An error that is marked
// with [Halt] stops it instead.
package dataflow
