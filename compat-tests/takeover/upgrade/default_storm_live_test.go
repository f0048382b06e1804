// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file moves the archives' Java topologies from the Storm that their release has shipped to today's default, with their states.

package upgrade

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestStoredJavaStateOnTheDefaultStorm(t *testing.T) {
	today := testbed.Gust(t)
	home := testbed.Need(t, testbed.Home)
	eachArchiveSince(t, "0.2.0", func(t *testing.T, dir string) {
		t.Helper()
		s, out := startJavaSiteOn(t, home, filepath.Join(dir, "java"), today, 1)
		endTopologies(t, s, out, "values")
		run(t, s, "storm", "jar", filepath.Join(dir, "values.jar"), "Values", "values")
		out.expectValues(t, "values", "empty")
	})
}

// Each release gets its own stored JAR again, because later ones keep more fields.
func TestStoredFieldsAndTridentStateOnTheDefaultStorm(t *testing.T) {
	today := testbed.Gust(t)
	home := testbed.Need(t, testbed.Home)
	eachArchiveSince(t, "0.3.0", func(t *testing.T, dir string) {
		t.Helper()
		jar := filepath.Join(t.TempDir(), "unchanged.jar")
		execute(t, "sh", "-c", `cp "$1"/unchanged/local/one/supervisor/stormdist/fields-*/stormjar.jar "$2"`, "sh", dir, jar)
		s, out := startJavaSiteOn(t, home, filepath.Join(dir, "unchanged"), today, 2)
		endTopologies(t, s, out, "fields", "trident")
		run(t, s, "storm", "jar", jar, "Unchanged", "fields")
		run(t, s, "storm", "jar", jar, "Unchanged", "trident")
		out.expectUnchanged(t)
	})
}

// endTopologies kills the stored topologies and removes their notes, so that all later notes come from their successors.
func endTopologies(t *testing.T, s *gustcluster.Site, out notes, names ...string) {
	t.Helper()
	for _, name := range names {
		testbed.Must(t, s.KillTopology(t.Context(), name))
	}
	await(t, "the workers to end", func() (bool, error) {
		workers, err := s.Workers()
		return len(workers) == 0, err
	})
	testbed.Must(t, os.RemoveAll(string(out)), os.Mkdir(string(out), 0o700))
}
