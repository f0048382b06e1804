// SPDX-License-Identifier: Apache-2.0

// Package workerlinks finds the workers on other machines that this machine's workers cannot reach.
//
// It reads the kernel's table of TCP sockets, and so works for every engine and sends nothing. A connection counts as stuck while the
// kernel retransmits without an answer. A receiver that is merely slow still answers, and so does a port that refuses connections.
package workerlinks
