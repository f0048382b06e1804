// SPDX-License-Identifier: Apache-2.0

// Package kafkaclient is what the dataflow's Kafka connector, the Kafka spout and the UI share: the settings of a cluster, questions about
// partitions and offsets, and a [Consumer] of assigned partitions. It uses franz-go's client.
package kafkaclient
