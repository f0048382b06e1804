// SPDX-License-Identifier: Apache-2.0

// Package program provides the main function of a topology's own binary. The binary can describe its topology for submission, run
// one component as a child process of any Storm worker, run the whole topology in one process, or act as a Go worker with the
// components linked in.
//
// It takes the place of the storm jar command and of a Java main class that uses TopologyBuilder. Topologies are declared with
// package component or package dataflow, and "gust submit" reads the output of --describe.
package program
