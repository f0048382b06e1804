// SPDX-License-Identifier: Apache-2.0

// Package kafka finds out how far a topology's Kafka spouts are behind: it reads what each says of itself in its component conf, and asks
// its brokers for the group's committed offsets and the partitions' ends. It stands for Storm's TopologySpoutLag and storm-kafka-monitor.
// The UI and "gust topology --lag" call [Monitor.Lags].
//
// It is no Kafka client: it joins no group, reads no record, creates no topic and keeps no connection. Messages and SASL are franz-go's.
// That library's client is left out, since it would bring every message of the protocol and its compressions into each daemon.
//
// Addresses come from a topology's author and from brokers that he chose. So time, sizes and connections are bounded, and an error
// repeats neither a secret of the conf nor a text that a broker sent.
package kafka
