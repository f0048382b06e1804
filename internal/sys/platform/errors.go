// SPDX-License-Identifier: Apache-2.0

// This file classifies the errors of system calls.

package platform

import (
	"errors"
	"syscall"
)

// DiskFull reports whether err comes from a full disk or an exceeded quota.
func DiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
