// SPDX-License-Identifier: Apache-2.0

// Package largeflow is a dataflow that fills a large state, and then checks each value that it reads from it. Tests and benchmarks of
// recoveries share it.
package largeflow
