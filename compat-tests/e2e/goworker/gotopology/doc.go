// SPDX-License-Identifier: Apache-2.0

// Command gotopology is a topology of linked Go components for the tests: numbers that are counted, acked, and timed from the
// start of the worker's process to the first one that arrives.
package main
