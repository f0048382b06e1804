// SPDX-License-Identifier: Apache-2.0

// Package kafka measures the lag of a topology's Kafka spouts. It reads each spout's settings from its component configuration,
// and asks the brokers for the group's committed offsets and the partitions' end offsets. It corresponds to Storm's
// TopologySpoutLag and storm-kafka-monitor. The UI and "gust topology --lag" call [Monitor.Lags].
//
// It joins no group, reads no record, creates no topic and keeps no connection open.
//
// Addresses come from a topology's author and from the brokers that the author chose. Time, sizes and connections are therefore
// limited, and errors contain neither secrets from the configuration nor text that a broker sent.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package kafka
