// SPDX-License-Identifier: Apache-2.0

// Package depot replicates keyed state between sites, for slides and for standby sites.
//
// It has two parts. The Courier is the cross-site replicator, which runs in each supervisor. It sends a state, and then each
// change, through both gateways to another site. The Depot is the remote replica store, which runs in the gateway and keeps
// those replicas on disk. When a placement moves a task to the site that has its replica, the store there refuses further
// changes, and the replicator of the task's new supervisor fills the state from the replica before the task may open it.
//
// Package span decides which replicas must exist and when a task may move. Package stateapi/peer replicates state within a
// site.
//
// Each protocol is described at the top of its file:
//
//   - send.go and receive.go: how a state is replicated, when commits wait, and how the old primary is fenced.
//   - resume.go: how a transfer continues after its stream has broken.
//   - admission.go: when a state may be opened and changed.
//   - arrive.go: how a state is filled after its task has moved here.
//   - history.go: how a replica is protected from a state with an unrelated history.
//   - restore.go: how a site gets back a state that it has lost.
//   - retention.go: who may delete a replica, and when.
//   - mirror.go and standby.go: how replicas are kept on the disks of standby gateways.
//   - ledger.go and handover.go: how replicas are found and moved in a site with standby gateways.
//
// Exported and stored names use these spellings: a Span is a multi-site topology, a Tenure is a placement epoch (one
// uninterrupted stay of a task in one site), a Word is a replica-set record, the Owner in that record is the primary, and a
// Whole replica is a complete one.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package depot
