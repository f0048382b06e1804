// SPDX-License-Identifier: Apache-2.0

// Package grouping decides which tasks of a component receive a tuple. It corresponds to Storm's GrouperFactory with its
// groupers, LoadAwareShuffleGrouping, ShuffleGrouping and PartialKeyGrouping, and makes the same choices. A Java worker and a Go
// worker of one topology therefore send equal keys to the same task.
//
// As in Storm, a Grouping belongs to one executor, stream and target component, and only that executor's goroutine uses it. The
// package uses no queue, clock or cluster state: loads and task locations are passed in as values.
//
// It differs from Java only where Java's choice is arbitrary: a byte array inside a list is hashed by its contents, not by its
// address.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package grouping
