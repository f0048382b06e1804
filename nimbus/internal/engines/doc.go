// SPDX-License-Identifier: Apache-2.0

// Package engines chooses whether each component of a topology runs on a Java worker or on a Go worker.
//
// Package topology/engine makes the decision. This part gathers its inputs, which are the topology's JAR, the supervisors' Storm homes
// and the engines of a running topology. It stores the result in the topology's conf, so that the scheduler, supervisors and workers
// agree. The part has no state of its own and no background work.
package engines
