// SPDX-License-Identifier: Apache-2.0

// Package kafkaspout has what Nimbus and Java workers agree on about Storm's Kafka spout: the value of gust.kafka.spouts, the notice
// by which a regional spout says what it reads, and where a spout continues under a new topology id. The Java packages internal.kafka and
// internal.offsets are the other side.
package kafkaspout
