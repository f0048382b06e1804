// SPDX-License-Identifier: Apache-2.0

// Package remotereplica replicates keyed state between sites, for slides and for standby sites.
//
// It has two parts. The [Replicator] runs in each supervisor. It sends a state, and then each change, through both gateways
// to another site. The [Store] runs in the gateway, and keeps
// those replicas on disk. When a placement moves a task to the site that has its replica, the store there refuses further
// changes, and the replicator of the task's new supervisor fills the state from the replica before the task may open it.
//
// Package multisite decides which replicas must exist and when a task may move. Package stateapi/peer replicates state within a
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
// Released fields and interface methods keep their spellings: Spans are multi-site topologies, a Tenure is a placement epoch (one
// uninterrupted stay of a task in one site), and a StateWord is a replica-set record.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package remotereplica
