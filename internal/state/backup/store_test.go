// SPDX-License-Identifier: Apache-2.0

// This file tests mistyped locations, and directories that have other files.

package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/state/s3"
)

func TestAMistypedBucketIsNotADirectory(t *testing.T) {
	for location, refused := range map[string]bool{"s3:/backups/words": true, "s3:backups": true, "S3:/backups": true, "./s3:": false, "s3": false} {
		if _, err := Open(t.Context(), location, s3.Options{}); (err != nil) != refused {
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

type archive struct{ Store }

func (archive) Archived(name string) bool { return !strings.HasSuffix(name, manifestSuffix) }

func TestAnExportWithArchivedPartsIsNotComplete(t *testing.T) {
	store := newMemory()
	randomStates(2, 1000).mustExport(t, store, ExportOptions{})
	if _, err := read(t.Context(), archive{store}, ""); err == nil || !strings.Contains(err.Error(), "restore-object") {
		t.Errorf("got %v", err)
	}
}
