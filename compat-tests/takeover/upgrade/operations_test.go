// SPDX-License-Identifier: Apache-2.0

// This file has a release store a history of versions, a rescaled state, bounds for autoscaling and a drain. Today's build goes on with them.

package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

const drainedHost = "127.0.0.3"

func TestStoredOperations(t *testing.T) {
	today := testbed.Gust(t)
	eachArchiveSince(t, "0.3.0", func(t *testing.T, dir string) {
		t.Helper()
		s, out := startOperatedSite(t, dir, today)
		out.await(t, "kept", numbers)
		awaitOutput(t, s, "keep: renamed to renamed", "history", "numbers", "--json")
		awaitOutput(t, s, "1 to 7", "autoscale", "numbers")
		awaitOutput(t, s, drainedHost, "drain")

		// The rollback needs the files of the first version, and the rename that the second has made.
		testbed.Must(t, os.Remove(filepath.Join(string(out), "kept")))
		run(t, s, "rollback", "numbers")
		out.await(t, "kept", numbers)
		awaitOutput(t, s, "renamed: renamed to keep", "history", "numbers", "--json")
		awaitOutput(t, s, "1 to 7", "autoscale", "numbers")
	})
}

// recordOperations leaves a crashed site whose topology has been updated once.
func recordOperations(t *testing.T, dir, binary string) {
	t.Helper()
	s, out := startOperatedSite(t, dir, binary)
	run(t, s, "drain", drainedHost)
	run(t, s, "submit", "testdata/numbers.yaml", "-c", "gust.update.healthy.secs=1", "-c", "gust.state.shards=2")
	out.emit(t, "stored", numbers)
	out.await(t, "kept", numbers)

	first, err := os.ReadFile("testdata/numbers.yaml")
	second := filepath.Join(t.TempDir(), "numbers.yaml")
	testbed.Must(t, err, os.WriteFile(second, []byte(strings.Replace(string(first), "id: keep", "id: renamed", 1)), 0o600))
	run(t, s, "submit", second, "--update", "--rename", "keep=renamed", "-c", "gust.update.healthy.secs=1", "-c", "gust.state.shards=2")
	run(t, s, "autoscale", "numbers", "sink", "--max", "7")
	testbed.Must(t, s.Crash())
}

func startOperatedSite(t *testing.T, dir, binary string) (*gustcluster.Site, notes) {
	t.Helper()
	out := newNotes(t)
	s := open(t, gustcluster.Options{
		Dir: filepath.Join(dir, "operated"), Binary: binary, FirstPort: firstPort + 400, Slots: 1,
		Supervisors: map[string]string{"one": "localhost", "two": "127.0.0.2", "three": drainedHost},
	})
	testbed.Must(t, s.Start(t.Context()))
	return s, out
}
