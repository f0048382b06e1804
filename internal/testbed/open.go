// SPDX-License-Identifier: Apache-2.0

// This file makes directories for tests with other users.

package testbed

import (
	"os"
	"testing"
)

// OpenDir is like t.TempDir, but every user can enter it. So it does not heed TMPDIR, which may lie in somebody's home.
func OpenDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", "gust-users-") //nolint:usetesting // see above
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}
