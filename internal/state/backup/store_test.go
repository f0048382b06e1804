// SPDX-License-Identifier: Apache-2.0

// This file tests mistyped locations, and directories that have other files.

package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAMistypedBucketIsNotADirectory(t *testing.T) {
	for location, refused := range map[string]bool{"s3:/backups/words": true, "s3:backups": true, "S3:/backups": true, "./s3:": false, "s3": false} {
		if _, err := Open(location, "", func(string) string { return "" }); (err != nil) != refused {
			t.Errorf("%s: %v", location, err)
		}
	}
}

func TestAnUnreadableFileOfTheUserIsIgnored(t *testing.T) {
	dir, s := t.TempDir(), randomStates(2, 1000)
	noError(t, os.Symlink("loop", filepath.Join(dir, "loop")))
	expect(t, Dir(dir), s.mustExport(t, Dir(dir), ExportOptions{}).ID, s)
}

func TestAFileOfTheUserIsNotUsedAsTheLock(t *testing.T) {
	for _, content := range []string{"mine", strings.Repeat("1", 100)} {
		dir := t.TempDir()
		path := filepath.Join(dir, "lock")
		noError(t, os.WriteFile(path, []byte(content), 0o600))
		_, err := randomStates(2, 1000).export(t.Context(), Dir(dir), "words", ExportOptions{})
		if text, _ := os.ReadFile(path); err == nil || !strings.Contains(err.Error(), path) || string(text) != content {
			t.Errorf("the file has %q: %v", text, err)
		}
	}
}

func TestADamagedNewestExportPointsToOlderOnes(t *testing.T) {
	store, s := newMemory(), randomStates(2, 1000)
	s.mustExport(t, store, ExportOptions{})
	store.files[s.mustExport(t, store, ExportOptions{}).ID+manifestSuffix] = []byte("{")
	if _, err := read(t.Context(), store, ""); err == nil || !strings.Contains(err.Error(), "--export") {
		t.Errorf("got %v", err)
	}
}
