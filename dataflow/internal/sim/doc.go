// SPDX-License-Identifier: Apache-2.0

// Package sim runs the real engine for a job with several workers on one goroutine, with a simulated clock, network and state server. A
// seed chooses the order of all turns, frames and store calls, and the faults. The same seed gives the same run.
//
// [Run] drives a bounded job to its end through random faults, after which the caller compares the output with a reference. A [World] lets
// a test arrange one schedule step by step. Both check that the engine keeps its side of graph.Operator's contract.
package sim
