// SPDX-License-Identifier: Apache-2.0

// Package kafkaspout has what Nimbus and Java workers agree on about Storm's Kafka spout: the value of gust.kafka.spouts, and the notice
// by which a regional spout says what it reads. The Java package internal.kafka is the other side.
package kafkaspout
