// SPDX-License-Identifier: Apache-2.0

// Package platform holds the system calls that Linux and macOS spell differently. Clusters run on Linux. On macOS, gust offers the
// client commands and runs topologies in one process, so the macOS versions aim to be correct, not fast.
package platform

import (
	"errors"
	"syscall"
)

// retry repeats a system call that a signal has interrupted.
func retry(call func() error) error {
	for {
		if err := call(); !errors.Is(err, syscall.EINTR) {
			return err
		}
	}
}
