// SPDX-License-Identifier: Apache-2.0

// Package kafkalag asks a "gust dev" for the lag of Storm's KafkaSpouts at a real Kafka broker, with each kind of login that gust translates.
// Its test is behind the tag live and needs "make kafka"; it runs three JVMs.
package kafkalag
