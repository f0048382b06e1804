// SPDX-License-Identifier: Apache-2.0

// Package oauth logs in to Kafka with the SASL mechanism OAUTHBEARER, for a dataflow or the Kafka spout.
//
//	cluster := kafka.Cluster{Brokers: "kafka:9093", TLS: true, SASL: oauth.Mechanism(oauth.Client{
//		TokenURL: "https://login.example.com/token", ID: "views", SecretFile: "/etc/views/secret",
//	})}
package oauth
