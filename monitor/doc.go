// SPDX-License-Identifier: Apache-2.0

// Package monitor serves /metrics for Prometheus, /health/live and /health/ready on a port of each daemon.
//
// The daemons of a process are registered with a [Server] ([Server.Nimbus], [Server.Supervisor] and so on), which asks each for a
// metrics snapshot at every scrape. It does nothing between scrapes and adds no work to the path of a tuple. This is the only
// package that imports client_golang, and it does not use that library's global registry. names.go lists all metrics, and
// docs/reference/metrics.md documents them for users.
//
// [Server.Reporters] runs the daemons' console, CSV and Graphite reporters, for which stormnames.go supplies Storm's names. The
// reporters of Go workers are in worker/executor.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package monitor
