// SPDX-License-Identifier: Apache-2.0

// Package kafka measures the lag of a topology's Kafka spouts. It reads each spout's settings from its component configuration,
// and asks the brokers for the group's committed offsets and the partitions' end offsets. It corresponds to Storm's
// TopologySpoutLag and storm-kafka-monitor. The UI and "gust topology --lag" call [Monitor.Lags].
//
// It is not a full Kafka client: it joins no group, reads no record, creates no topic and keeps no connection open. It uses
// franz-go's messages and SASL, but not its client, which would link every message and compression codec of the protocol into
// each daemon.
//
// Addresses come from a topology's author and from the brokers that the author chose. Time, sizes and connections are therefore
// limited, and errors contain neither secrets from the configuration nor text that a broker sent.
package kafka
