// SPDX-License-Identifier: Apache-2.0

// Package kafkatest runs a real Kafka broker for tests and benchmarks, from the jars that "make kafka" lays out.
package kafkatest
