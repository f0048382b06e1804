// SPDX-License-Identifier: Apache-2.0

// This file does what a site's operator would.

//testrun:divide

package federation

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func command(t *testing.T, s *gustcluster.Site, line string) string {
	t.Helper()
	out, err := try(t, s, line)
	if err != nil {
		t.Fatalf("gust %s: %v: %s", line, err, out)
	}
	return out
}

func try(t *testing.T, s *gustcluster.Site, line string) (string, error) {
	t.Helper()
	binary := testbed.Gust(t)
	cmd := exec.CommandContext(t.Context(), binary, strings.Fields(line)...)
	cmd.Env = append(os.Environ(), "STORM_CONF_DIR="+filepath.Join(s.Dir, "conf"))
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// configure adds lines to the conf of a site's Nimbus and gateway, and starts them again.
func configure(t *testing.T, s *gustcluster.Site, lines string) {
	t.Helper()
	for _, daemon := range []string{gustcluster.Nimbus, gustcluster.Gateway} {
		path := filepath.Join(s.Dir, "confs", daemon, "storm.yaml")
		text, err := os.ReadFile(path)
		s.Daemon(daemon).Stop()
		testbed.Must(t, err, os.WriteFile(path, append(text, lines...), 0o600), s.StartDaemon(t.Context(), daemon))
	}
}

func awaitWorkers(t *testing.T, s *gustcluster.Site, want int) {
	t.Helper()
	poll().Check(t, "the workers of "+filepath.Base(s.Dir), func() (bool, error) {
		workers, err := s.Workers()
		return len(workers) == want, err
	})
}
