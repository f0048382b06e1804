// SPDX-License-Identifier: Apache-2.0

// This file ties the server's process to gust's.

package ensemble

import "syscall"

// endWithParent makes the server end if gust is killed.
func endWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
