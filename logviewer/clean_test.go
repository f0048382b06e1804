// SPDX-License-Identifier: Apache-2.0

// This file tries which logs are removed.

package logviewer

import (
	"io/fs"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func (b *bed) left() (names []string) {
	b.tb.Helper()
	testbed.Must(b.tb, fs.WalkDir(os.DirFS(b.cfg.layout.Artifacts), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && path != "." && (!d.IsDir() || !strings.Contains(path, "/")) {
			names = append(names, path)
		}
		return err
	}))
	return names
}

func TestCleaningByAge(t *testing.T) {
	t.Parallel()
	b := start(t, nil, nil)
	b.write("dead/1/worker.yaml", "worker-id: gone", "dead/1/twin/gc.log", "", "dead/2/worker.log", "", "live/1/worker.yaml", "worker-id: here", "../nimbus.log", "")
	testbed.Must(t, os.MkdirAll(b.cfg.layout.Worker("here"), 0o700), os.Symlink("../../live", b.path("dead/1/link")), os.Symlink("../live/1", b.path("young/2")))
	now := time.Now().Add(8 * 24 * time.Hour)
	b.changed = now.Add(-6 * 24 * time.Hour)
	b.write("young/1/worker.log", "")
	testbed.Must(t, cleanerOf(b.cfg, zap.NewNop()).clean(t.Context(), now))
	if diff := cmp.Diff([]string{"live", "live/1/worker.yaml", "young", "young/1/worker.log", "young/2"}, b.left()); diff != "" {
		t.Error(diff)
	}
}

func TestCleaningBySize(t *testing.T) {
	t.Parallel()
	b := start(t, config.Conf{config.LogviewerMaxSumWorkerLogsSizeMb: int64(2)}, nil) // so 1 MB a slot
	part := strings.Repeat("x", 300<<10)
	testbed.Must(t, os.MkdirAll(b.cfg.layout.Worker("here"), 0o700))
	b.write("live/1/worker.yaml", "worker-id: here", "dead/1/worker.yaml", "worker-id: gone", "live/1/worker.log", part, "dead/1/worker.log", part,
		"dead/2/worker.log", part, "dead/2/worker.log.1.gz", part, "dead/3/worker.log", part, "dead/3/worker.log.1.gz", part,
		"live/1/worker.log.3.gz", part, "live/1/worker.log.2.gz", part, "live/1/worker.log.1.gz", part)
	b.sparse("live/1/holes.log", 1<<40, "x")
	testbed.Must(t, cleanerOf(b.cfg, zap.NewNop()).clean(t.Context(), time.Now()))
	if diff := cmp.Diff([]string{
		"dead", "dead/1/worker.yaml", "dead/2/worker.log.1.gz", "dead/3/worker.log", "dead/3/worker.log.1.gz",
		"live", "live/1/holes.log", "live/1/worker.log", "live/1/worker.log.1.gz", "live/1/worker.log.2.gz", "live/1/worker.yaml",
	}, b.left()); diff != "" {
		t.Error(diff)
	}
}

func TestRunCleans(t *testing.T) {
	t.Parallel()
	var file string
	start(t, config.Conf{config.LogviewerCleanupIntervalSecs: int64(1)}, func(cfg *Config) {
		early := &bed{Server: &Server{cfg: *cfg}, tb: t, changed: time.Unix(1000, 0)}
		early.write("a/1/worker.log", "")
		file = early.path("a/1/worker.log")
		testbed.Must(t, os.Chtimes(early.path("a/1"), early.changed, early.changed))
	})
	testbed.Until(t, "an old log to go", func() bool {
		_, err := os.Stat(file)
		return os.IsNotExist(err)
	})
}
