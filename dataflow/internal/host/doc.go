// SPDX-License-Identifier: Apache-2.0

// Package host runs a dataflow's engine in a real process. A [Job] declares the dataflow as a Storm topology, runs the tasks of one slot
// as the engine of a Go worker, or runs all tasks in this process beside a state server of its own.
//
// Each replica of a stage is a component, and each of its tasks has an executor and a keyed state of one shard. Nimbus therefore places,
// replicates and recovers them like those of any topology. It takes no part in checkpoints.
package host
