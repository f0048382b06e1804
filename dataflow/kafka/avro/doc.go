// SPDX-License-Identifier: Apache-2.0

// Package avro is the format of Kafka records whose Avro schemas are in a registry, as Confluent's serializers write them.
//
//	registry := kafka.Registry{URL: "http://registry:8081"}
//	orders := dataflow.From(df, "orders", kafka.Source(cluster, "orders", avro.Format[Order](registry)))
//
// The fields of a struct are matched by their tags avro, or else by their exact names. github.com/twmb/avro describes the tags and the types.
// The options alias and default also apply when a record is read. A time, a duration or a decimal is read in the unit that its writer states,
// as a logical type or in the attribute connect.name of Kafka Connect and Debezium.
package avro
