// SPDX-License-Identifier: Apache-2.0

// This file quotes the errors of workers when a test has failed, because its directory is deleted with their logs.

package gustcluster

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// logWorkerErrors logs the first error in each worker's log, with the lines after it.
func (s *Site) logWorkerErrors(tb testing.TB) {
	tb.Helper()
	const quoted = 4000
	// A directory that cannot be read has nothing to quote.
	_ = filepath.WalkDir(s.Dir, func(path string, _ fs.DirEntry, _ error) error {
		if filepath.Base(path) != "worker.log" {
			return nil
		}
		text, _ := os.ReadFile(path)
		if i := bytes.Index(text, []byte("[ERROR]")); i >= 0 {
			tb.Logf("%s: %.*s", path, quoted, text[i:])
		}
		return nil
	})
}
