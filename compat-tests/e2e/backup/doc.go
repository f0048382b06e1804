// SPDX-License-Identifier: Apache-2.0

// Package backup tests "gust state export" and "gust state import" on real clusters with Go bolts, and their faults. The tests with Java
// bolts and with a dataflow are in compat-tests/e2e/state and compat-tests/e2e/dataflow.
package backup
