// SPDX-License-Identifier: Apache-2.0

// This file has what concerns the kernel's scheduler on Linux.

package platform

import "golang.org/x/sys/unix"

// Yield offers the calling thread's processor to the threads that wait for it.
func Yield() { _, _, _ = unix.Syscall(unix.SYS_SCHED_YIELD, 0, 0, 0) }
