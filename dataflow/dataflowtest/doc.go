// SPDX-License-Identifier: Apache-2.0

// Package dataflowtest runs a dataflow in a test: on the real engine, in one process, with its state in memory and a clock that only the
// test moves.
//
// Write the job's logic as a function of streams. A test passes it the stream of an [Input], and gives the results to [Collect]. It then
// alternates between sending records, [Job.Drain], and checking the [Output].
package dataflowtest
