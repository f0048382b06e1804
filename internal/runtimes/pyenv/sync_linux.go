// SPDX-License-Identifier: Apache-2.0

// This file makes an environment durable on Linux.

package pyenv

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// syncFileSystem syncs the file system that holds dir, which is much faster than syncing thousands of files singly.
func syncFileSystem(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(f.Fd())), f.Close())
}
