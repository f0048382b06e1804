// SPDX-License-Identifier: Apache-2.0

// Package componenttest tests spouts and bolts without a cluster. NewBolt prepares a bolt, so that a test can send it tuples one
// by one and see what it did with each. NewSpout does the same for a spout's commands. Emits are validated as in a worker.
//
// The component runs on the test's goroutine. There are no groupings, timers or ackers, and emitted tuples are not delivered to
// other components.
package componenttest
