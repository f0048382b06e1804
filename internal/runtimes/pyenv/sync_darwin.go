// SPDX-License-Identifier: Apache-2.0

// This file makes an environment durable on macOS.

package pyenv

import "golang.org/x/sys/unix"

func syncFileSystem(string) error { return unix.Sync() }
