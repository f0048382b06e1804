// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file tests that the logs of earlier workers are closed to other accounts.

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

func TestEarlierLogsAreClosedAndOtherDirectoriesAreNot(t *testing.T) {
	t.Parallel()
	cfg := Config{Layout: localstate.Layout{Artifacts: filepath.Join(t.TempDir(), "logs[1]")}}
	slot := cfg.Layout.WorkerArtifacts("wc-1-1", 6700)
	foreign := filepath.Join(cfg.Layout.Artifacts, "nginx", "old")
	for _, dir := range []string{slot, foreign} {
		testbed.Must(t, os.MkdirAll(dir, 0o755), os.Chmod(dir, 0o755))
	}
	testbed.Must(t, os.WriteFile(filepath.Join(slot, "worker.yaml"), nil, 0o644), cfg.closeLogs())
	for dir, want := range map[string]fs.FileMode{slot: 0o700, foreign: 0o755} {
		info, err := os.Stat(dir)
		testbed.Must(t, err)
		if info.Mode().Perm() != want {
			t.Errorf("%s has the mode %v, want %v", dir, info.Mode(), want)
		}
	}
}
