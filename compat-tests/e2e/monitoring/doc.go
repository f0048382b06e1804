// SPDX-License-Identifier: Apache-2.0

// Package monitoring checks the files of docs/monitoring with Prometheus's promtool and Grafana's own types, and against the metrics of live daemons.
// It starts no JVM.
package monitoring
