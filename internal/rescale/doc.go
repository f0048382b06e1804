// SPDX-License-Identifier: Apache-2.0

// Package rescale divides the keyed state of a stopped topology among another number of tasks. "gust state rescale" uses it, and so
// does Nimbus between two versions of a topology (target.go).
//
// The invariant is that the cluster has either all old states or all new ones:
//
//  1. Wait until no worker has a state open, and note the commit number of each.
//  2. Begin a load (see package relay) that replaces the components concerned.
//  3. Read the old states, find each entry's new task, and stage the new states. A bolt's keys are checked and placed here, and a
//     dataflow's by its own program (see package rescaleproto). The old states are only read.
//  4. Confirm that no old state has changed since step 1, and commit the load. That is the one step that takes effect.
//
// A refusal or a crash before the commit leaves only staged states, which nobody can open and which the supervisors delete. After the commit,
// Nimbus and the supervisors finish the load without the command.
package rescale
