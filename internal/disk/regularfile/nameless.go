// SPDX-License-Identifier: Apache-2.0

package regularfile

// This file creates scratch files.

import (
	"errors"
	"os"
)

// Nameless creates a file on the file system of dir and removes its name, so that its space is freed when it is closed or the process ends.
func Nameless(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, "scratch-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
