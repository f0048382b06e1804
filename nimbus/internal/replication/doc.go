// SPDX-License-Identifier: Apache-2.0

// Package replication decides which supervisor is the primary of each keyed state and which supervisors hold its replicas. It stores
// each decision in the state's replica-set record. It never touches the data, takes no part in commits, and deletes no replica:
// supervisors compare the records with what they hold. The rules for one record are in stateapi/replica, and
// docs/internals/state-replication.md explains the whole protocol.
//
// The invariant is that no supervisor learns of a decision before it is stored. One round of [Controller.Run] has these steps:
//
//  1. Read the supervisors' registrations, then their claims, then their reports.
//  2. Skip each state whose record the survey has not confirmed yet; see survey.go.
//  3. Compute the next record of every other state from the assignment, the live
//     replica hosts and the reports.
//  4. Store the records. Each write is conditional on the version that was read,
//     so it fails if another writer got there first.
//  5. Update the controller's own copy, and publish a snapshot for the other parts.
//
// A crash before step 4 changes nothing, and the reports remain for the next leader. A crash during step 4 may leave only some
// records updated, which is safe because each state's record stands alone. After any error the controller reads all records again,
// since it cannot know which writes succeeded. While no Nimbus leads, commits continue, but no primary or replica host can be
// replaced.
package replication
