// SPDX-License-Identifier: Apache-2.0

// Package flow has the jobs of the dataflow benchmarks that are not among the examples: the Yahoo Streaming Benchmark on a cluster, and
// from Kafka. The directory java has the jobs for Flink.
package flow
