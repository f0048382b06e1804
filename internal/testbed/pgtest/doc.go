// SPDX-License-Identifier: Apache-2.0

// Package pgtest runs a real PostgreSQL server on a loopback port, for tests and benchmarks. "make connector-parts" installs its programs.
package pgtest
