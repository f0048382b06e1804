// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file closes the logs and dumps that are already on the disk to other accounts.

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// closeLogs closes the slots' directories that Storm or an earlier release has left open. Their workers may be running, and
// their logs may show secrets. Workers that run as their owners have closed directories from the start.
func (c Config) closeLogs() error {
	if c.Users != nil {
		return nil
	}
	// Other programs may share the directory, and only a slot has this file.
	notes, err := fs.Glob(os.DirFS(c.Layout.Artifacts), "*/*/worker.yaml")
	for _, file := range notes {
		if fault := os.Chmod(filepath.Join(c.Layout.Artifacts, filepath.Dir(file)), 0o700); !errors.Is(fault, fs.ErrNotExist) {
			err = errors.Join(err, fault)
		}
	}
	return err
}
