// SPDX-License-Identifier: Apache-2.0

// Tests of the cached value.

package filecache

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestValueFollowsItsFile(t *testing.T) {
	t.Parallel()
	path, reads := filepath.Join(t.TempDir(), "file"), 0
	v := New(func() ([]byte, error) { reads++; return os.ReadFile(path) }, path, "")
	// A package manager replaces files by rename, and may keep their time.
	for i, text := range []string{"one", "two"} {
		if err := errors.Join(os.WriteFile(path+".new", []byte(text), 0o600), os.Chtimes(path+".new", time.Time{}, time.Unix(1, 0)), os.Rename(path+".new", path)); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if got, err := v.Get(); string(got) != text || err != nil || reads != i+1 {
				t.Errorf("got %q, %v after %d reads; want %q after %d", got, err, reads, text, i+1)
			}
		}
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if got, err := v.Get(); err == nil {
		t.Errorf("got %q from a removed file", got)
	}
}
