// SPDX-License-Identifier: Apache-2.0

// Package stats gives the same heartbeats to Storm's StatsUtil and to nimbus/stats, and compares every number of the pages. Some are
// seeded, some are recorded from Java and Go workers; this records them anew:
//
//	go test -C compat-tests -tags live ./parity/stats -run RealWorkers -record
package stats
