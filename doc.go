// SPDX-License-Identifier: Apache-2.0

// Package gust is the root of gust, a replacement for Apache Storm's daemons in one binary. Topologies that were built for Storm run
// unchanged, and gain replicated state, parallel recovery and federated sites. Components in Python and Go run without a JVM.
//
// The binary is cmd/gust. Programs import the packages below. The others implement gust, and docs/internals/architecture.md describes them.
//
// # Topologies
//
//   - program is the main function of a topology or a dataflow.
//   - multilang/component has spouts, bolts and the builder of a topology.
//   - multilang/component/componenttest tests them without a cluster.
//   - multilang/component/kafkaspout is a spout for Kafka.
//   - stateapi defines keyed state.
//   - stateapi/client opens the keyed state of a bolt.
//   - federation/stream publishes and reads named streams.
//   - federation/stream/query filters and aggregates them.
//
// # Dataflows
//
//   - dataflow builds exactly-once jobs.
//   - dataflow/dataflowtest tests them without a cluster.
//   - dataflow/bridge uses spouts, bolts and named streams as sources and sinks.
//   - dataflow/files reads and writes files.
//   - dataflow/files/parquet writes Parquet files.
//   - dataflow/kafka reads and writes Kafka topics.
//   - dataflow/kafka/avro is their Avro format.
//   - dataflow/kafka/protobuf is their Protobuf format.
//   - dataflow/kafka/kerberos logs in to Kafka with Kerberos.
//   - dataflow/kafka/oauth logs in to Kafka with OAuth.
//   - dataflow/postgres writes to PostgreSQL.
//   - dataflow/redis writes to Redis.
//
// This package itself only holds the source that "gust new" copies into projects, because a package can embed only files below its own
// directory.
package gust
