// SPDX-License-Identifier: Apache-2.0

// Package summary describes topologies, supervisors, Nimbuses and owners in the Thrift structures that clients read.
//
// It reads only what is in memory, so none of its calls blocks. The part has no state of its own and no background work.
package summary
