// SPDX-License-Identifier: Apache-2.0

package localstate

// This file replaces files atomically, so that both a reader and a crash find either the old content or the new.

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
)

// TempPrefix begins the name of every temporary file. Such a file may be deleted after a crash.
const TempPrefix = "_tmp_"

// TempName returns an unused name for a temporary file or directory in dir. The caller creates it, with O_EXCL or Mkdir.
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
