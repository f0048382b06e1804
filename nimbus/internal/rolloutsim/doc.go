// SPDX-License-Identifier: Apache-2.0

// Package rolloutsim loses machines during updates, rollbacks, rescales and drains, on a simulated clock.
//
// The packages rollout, replication, states, drain, migration and internal/rescale are the real ones, with their goroutines. The cluster
// state, the scheduler, the failure detector and the supervisors are models. The content of a state is the number of its last commit.
//
// A seed chooses the operation, the step at which a fault strikes, the fault and all delays. Goroutines that wake at the same simulated
// moment may run in either order, so a failing seed can need a few runs to fail again. A schedule fails if
//
//   - it does not end with one version whose tasks commit, on states with all their replicas;
//   - a task or a conversion finds a state that lacks a commit, unless an operator has given it up because a problem advised that;
//   - the disks or the records have fewer copies than before, without a failure; or
//   - a drain is accepted and does not finish, or finishes while the machine is still needed.
//
// The package consists of test files only.
package rolloutsim
