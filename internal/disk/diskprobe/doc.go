// SPDX-License-Identifier: Apache-2.0

// Package diskprobe finds out whether a disk answers, by writing a small file and syncing it.
//
// A write to a hung disk cannot be cancelled. It therefore runs in a goroutine that may outlive its caller, and a Probe has at most one.
package diskprobe
