// SPDX-License-Identifier: Apache-2.0

// Package continuity decides whether a new version of a topology may continue the keyed states that it finds. [Compare] is that decision for
// a submit, an update, a rollback and a rebalance, and so also for the states of an import. It is pure, and runs before anything stops.
//
// It compares the record of each state (packages basis and routing) with the new version. For each difference, the state either starts
// empty because the user has asked for that, or continues because the user has accepted the difference by its name. Otherwise the version
// is refused. An automatic rollback is never refused.
//
// Two questions need the stored data and not only its record. Package fieldfit checks the classes of stored fields, and package rescale
// the keys that have to move.
package continuity
