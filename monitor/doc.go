// SPDX-License-Identifier: Apache-2.0

// Package monitor answers /metrics for Prometheus, /health/live and /health/ready on a port of each daemon.
//
// A [Server] is told which daemons its process runs ([Server.Nimbus], [Server.Supervisor] ...), and asks them for a snapshot when it is scraped. Between
// scrapes it does nothing, and nothing is counted on the way of a tuple. It is the only package that imports client_golang, whose global registry it
// does not use. names.go is the table of all metrics; docs/reference/metrics.md is for users.
//
// It stands for Storm's metrics reporters of daemons. Those of workers (topology.metrics.reporters) are not its business.
package monitor
