// SPDX-License-Identifier: Apache-2.0

// Package protobuf is the format of Kafka records whose Protobuf schemas are in a registry, as Confluent's serializers write them.
//
//	registry := kafka.Registry{URL: "http://registry:8081"}
//	orders := dataflow.From(df, "orders", kafka.Source(cluster, "orders", protobuf.Format[*shop.Order](registry)))
//
// The message types come from protoc-gen-go.
package protobuf
