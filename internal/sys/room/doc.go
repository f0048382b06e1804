// SPDX-License-Identifier: Apache-2.0

// Package room measures how much can still be stored in a directory.
//
// The pages of a tmpfs are charged to the control group of the process that allocates them, and the kernel kills a process of a group that
// exceeds its memory limit. The room on a tmpfs therefore ends at that limit too, whatever size the file system reports.
package room
