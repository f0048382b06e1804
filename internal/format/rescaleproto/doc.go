// SPDX-License-Identifier: Apache-2.0

// Package rescaleproto is the protocol by which "gust state rescale" has a dataflow's program divide the state of one stage among another
// number of tasks. Only the program knows the types of its keys, and only the command talks to the cluster.
//
// The command, or in an update a supervisor on behalf of Nimbus,
// starts the program with [Flag], and writes frames to its standard input: one [Begin], the stage's entries as [Survey] frames,
// the same entries again as [Route] frames, and [End]. The program answers on the file descriptor [Descriptor] with [Entries] frames and
// then [End], so that it remains free to print. If it fails, it gives the reason on standard error and sends no [End]. The program changes
// nothing itself, so either side may be killed at any time.
package rescaleproto
