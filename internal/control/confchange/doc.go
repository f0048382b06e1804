// SPDX-License-Identifier: Apache-2.0

// Package confchange decides which workers must restart when a rebalance changes a topology's conf or code.
//
// A worker reads both only when it starts, and any component may read any key. A changed key therefore restarts every worker, unless this
// package knows that fewer of them use it. Nimbus and the supervisors apply the same rules: Nimbus to know which workers to wait for, and
// a supervisor to know which ones to stop before it replaces the files.
package confchange
