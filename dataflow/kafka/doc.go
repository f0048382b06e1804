// SPDX-License-Identifier: Apache-2.0

// Package kafka reads and writes Kafka topics in a dataflow, exactly once.
//
// [Source] and [Sink] handle the values of records, and [RecordSource] and [RecordSink] also their keys, headers and timestamps.
// A source reads only committed transactions, and keeps its offsets in the dataflow's checkpoints. A sink writes one transaction for each
// task and checkpoint, so its consumers must set isolation.level=read_committed to see each record once.
//
// Topics must exist. A [Cluster] has the settings for TLS and SASL. Passwords and keys are read in the workers, and appear neither in the
// topology's configuration nor in logs.
package kafka
