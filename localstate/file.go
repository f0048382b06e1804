// SPDX-License-Identifier: Apache-2.0

package localstate

// This file writes files so that a reader sees the old content or the new one and a crash leaves one of the two.

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/internal/atomicfile"
)

// TempPrefix begins the name of every temporary file; what carries it after a crash is rubbish.
const TempPrefix = "_tmp_"

// TempName is a fresh name for a temporary file or folder inside dir. It is not created: use O_EXCL or Mkdir.
func TempName(dir, hint string) string {
	return filepath.Join(dir, TempPrefix+hint+"."+rand.Text())
}

// WriteFile replaces the file at path by data with exactly the permission bits mode, whatever the umask.
// The data is on disk when WriteFile returns nil.
func WriteFile(path string, data []byte, mode os.FileMode) error {
	tmp := TempName(filepath.Dir(path), filepath.Base(path))
	err := atomicfile.Replace(path, tmp, mode, func(f *os.File) error {
		if err := f.Chmod(mode); err != nil {
			return err
		}
		_, err := f.Write(data)
		return err
	})
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
