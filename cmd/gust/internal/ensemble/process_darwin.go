// SPDX-License-Identifier: Apache-2.0

// This file ties the server's process to gust's.

package ensemble

import "syscall"

// endWithParent can only keep the terminal's signals from the server, because macOS has no signal for a parent's death.
func endWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true}
}
