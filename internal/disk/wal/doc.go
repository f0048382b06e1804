// SPDX-License-Identifier: Apache-2.0

// Package wal writes the files of write-ahead logs. It creates them, reserves their disk space, appends to them and truncates
// them, each in an order that is safe in a crash.
//
// Three logs are built on it: stateapi/journal, the log of zookeeper/server, and the journal of nimbus/blobstore. Each encodes and
// reads its own records, because their released formats differ, as do their rules for a damaged record. New code that needs a log
// should use stateapi/journal.
package wal
