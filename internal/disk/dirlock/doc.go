// SPDX-License-Identifier: Apache-2.0

// Package dirlock keeps two processes from working in one directory.
//
// A lock is a file that one process holds. The kernel gives it back when that process ends, however that happens, and no child
// inherits it. The file holds the number of the process, for those who find it taken. The package stands for no Storm class; the
// daemons use it, each for its own directory.
package dirlock
