// SPDX-License-Identifier: Apache-2.0

// Package drain empties machines, so that they can be switched off without a failure.
//
// A drain is one znode, and nothing else about it is stored. Everything follows from it, again after each change of leader:
//
//  1. Package scheduling and package migration give its supervisors no executors. The workers that are there keep running.
//  2. The loop of this package migrates these workers, one at a time. One that has nowhere to go stays, and is tried again.
//     A drain that cannot go on, because a submit or a growing state has taken its room, is a problem until there is room or it is undone.
//  3. Package replication builds replicas elsewhere, and drops those on the machine when the new ones are complete. It leaves them alone
//     if too few other machines remain. A drain therefore never costs redundancy. It also moves the states that no task uses.
//  4. When nothing is left and the old workers have had the time to end, the drain is marked as done, with an event. It stays in force,
//     also while the machine is away, until it is undone.
//
// A supervisor in a container marks its registration as leaving when it is told to stop. That has the effect of steps 1 to 3 for as long
// as the registration lasts, so it needs no administrator, and the supervisor takes work again when it returns (handover.go).
package drain
