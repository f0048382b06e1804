// SPDX-License-Identifier: Apache-2.0

// Package kerberos logs in to Kafka with the SASL mechanism GSSAPI, for a dataflow or the Kafka spout.
//
//	cluster := kafka.Cluster{Brokers: "kafka1.example.com:9093", SASL: kerberos.Mechanism(kerberos.Client{Keytab: "/etc/views/views.keytab"})}
package kerberos
