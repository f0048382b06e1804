// SPDX-License-Identifier: Apache-2.0

package container

// This file lets the package compile for macOS, where the commands refuse to start a supervisor.

import (
	"errors"

	"golang.org/x/sys/unix"
)

func pidfdOpen(int) (int, error) { return -1, errors.ErrUnsupported }

func pidfdSignal(int, unix.Signal) error { return errors.ErrUnsupported }

func eventfd() (int, error) { return -1, errors.ErrUnsupported }

func mayRaise(int) bool { return false }
