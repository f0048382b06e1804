// SPDX-License-Identifier: Apache-2.0

// Package kafkawords runs an ordinary word count on Storm's Kafka spout, feeds it steadily, and compares its counts with the topic's. The
// tests and the benchmarks of the spout's position share it. It starts neither the broker nor the cluster.
package kafkawords
