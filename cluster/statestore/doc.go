// SPDX-License-Identifier: Apache-2.0

// Package statestore holds the znodes through which Nimbus and the supervisors coordinate the replication of keyed state. The keys
// and values themselves never pass through ZooKeeper. Storm has no counterpart. See docs/internals/state-replication.md.
//
// # Protocol
//
// Each task with a state has a replica-set [Record], which only Nimbus writes. A supervisor that needs a change, for example to
// become the primary, proceeds as follows.
//
//  1. The supervisor writes a [Report].
//  2. Nimbus reads the report and the record, and decides on an [Update].
//  3. [Store.Apply] writes the record, deletes the report and creates a notification for each affected supervisor, in one
//     transaction. The transaction fails if the record or the report has changed since step 2.
//  4. Each notified supervisor receives the record and then deletes its notification. No supervisor has to watch the records of others.
//
// A report is therefore either answered or withdrawn by its sender, never both. After [Store.WithdrawReports], a supervisor can read
// the records and rely on it that none of its earlier reports will change them.
//
// If Nimbus crashes before step 3, the report stays and the next Nimbus answers it. If it crashes afterwards, the notifications are
// already stored. If a supervisor crashes during step 4, it receives the notification again.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package statestore
