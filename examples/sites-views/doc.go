// SPDX-License-Identifier: Apache-2.0

// Command sites-views reads Avro from Kafka in the sites eu, us and asia, and writes each campaign's views in all of them to PostgreSQL,
// in windows of 10 seconds and exactly once.
//
// It reads the topic ads-SITE from the brokers in BROKERS_SITE, with the schemas of the registry in REGISTRY_SITE, where SITE is the name
// of each site in lower case. DATABASE is the URL of a database that eu can reach, and that has this table:
//
//	CREATE TABLE counts (campaign text, start timestamptz, views bigint, PRIMARY KEY (campaign, start))
//
// Build it, and pass it to "gust submit" with those variables set. docs/multi-site/dataflows.md explains such jobs.
package main
