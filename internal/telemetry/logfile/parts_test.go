// SPDX-License-Identifier: Apache-2.0

// This file tests the old parts of a log.

package logfile

import (
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyTheNewestPartsAreKept(t *testing.T) {
	dir := t.TempDir()
	path, tmp := filepath.Join(dir, "log"), filepath.Join(dir, "tmp")
	for _, text := range []string{"first", "second", "third"} {
		if err := errors.Join(Compress(strings.NewReader(text), tmp, 0o600), Shift(path, 2), os.Rename(tmp, Part(path, 1))); err != nil {
			t.Fatal(err)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 2 {
		t.Errorf("files %v (%v), want two", entries, err)
	}
	for name, want := range map[string]string{"log.1.gz": "third", "log.2.gz": "second"} {
		packed, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		z, err := gzip.NewReader(strings.NewReader(string(packed)))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(z); err != nil || string(got) != want {
			t.Errorf("%s has %q (%v), want %q", name, got, err, want)
		}
	}
}
