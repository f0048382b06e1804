// SPDX-License-Identifier: Apache-2.0

// Package workerlinks finds the workers on other machines that this machine's workers cannot reach.
//
// It reads the kernel's table of TCP sockets, and so works for every engine. A connection counts as stuck while the kernel retransmits
// without an answer. A receiver that is merely slow still answers. If the table has no connection to a worker, the package tries to make
// one, and reports a refusal. So it does for a host name that does not exist.
// It also reports a worker, even on this machine, to which no connection has ever lasted.
// Nimbus then decides whether that worker is merely not running, or gets nothing from here.
package workerlinks
