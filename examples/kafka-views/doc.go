// SPDX-License-Identifier: Apache-2.0

// Command kafka-views counts the views of each campaign in windows of 10 seconds, from one Kafka topic to another and exactly once.
//
//	BROKERS=kafka1:9092 go run ./examples/kafka-views --run --state-dir state
//
// It reads the topic "ads", which has records such as
//
//	{"time": "2026-01-01T12:00:03Z", "type": "view", "campaign": "shoes"}
//
// and writes the topic "counts". Both must exist. A window's counts appear when every partition of "ads" has had a record that is at least
// two seconds later than the window's end. To run it on a cluster, build it and pass it to "gust submit", with BROKERS set.
package main
