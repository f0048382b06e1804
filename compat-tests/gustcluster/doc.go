// SPDX-License-Identifier: Apache-2.0

// Package gustcluster is the cluster launcher of the tests and benchmarks. It runs ZooKeeper, Nimbuses and any number of supervisors on this
// machine, each either gust's or Apache Storm's, or all of them as one gust dev.
//
// A test gets a [Site] from [Prepare], which also declares its JVMs and stops it afterwards. [NewDev], [NewStock] and [NewMixed] prepare
// sites that have the same storm.yaml except for ports and directories, so that a difference between them is not one of settings.
// Every test fails if gust gives up a copy of a keyed state without a failure; see [Site.CheckReplicaSafety].
// A [Daemon] is one process, a [Worker] is what a supervisor has started, and [Steady] is a topology that counts.
package gustcluster
