// SPDX-License-Identifier: Apache-2.0

// This file has a release record that a state may lack input. Today's build shows that gap until an operator accepts it.

package upgrade

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

const gapCause = "because an operator removed it"

func TestStoredGap(t *testing.T) {
	today := testbed.Gust(t)
	eachArchiveSince(t, "0.7.0", func(t *testing.T, dir string) {
		t.Helper()
		s, _ := startGapSite(t, dir, today)
		awaitOutput(t, s, gapCause, "state", "ls")
		run(t, s, "state", "accept", "numbers")
		await(t, "the gap to be forgotten", func() (bool, error) {
			listed, err := command(t, s, "", "state", "ls")
			return !strings.Contains(listed, gapCause), err
		})
	})
}

// recordGap leaves a crashed site, whose only state was removed while its topology ran.
func recordGap(t *testing.T, dir, binary string) {
	t.Helper()
	s, out := startGapSite(t, dir, binary)
	run(t, s, "submit", "testdata/numbers.yaml", "-c", "gust.state.shards=1")
	out.emit(t, "stored", numbers)
	run(t, s, "state", "rm", "numbers", "--force", "--all-machines")
	workers, err := s.Workers()
	testbed.Must(t, err)
	testbed.Must(t, workers[0].Kill()) // The bolt opens its state only when it starts.
	awaitOutput(t, s, "state-gap", "topology", "numbers", "--json")
	awaitOutput(t, s, gapCause, "state", "ls")
	testbed.Must(t, s.Crash())
}

func startGapSite(t *testing.T, dir, binary string) (*gustcluster.Site, notes) {
	t.Helper()
	out := newNotes(t)
	s := open(t, gustcluster.Options{
		Dir: filepath.Join(dir, "gap"), Binary: binary, FirstPort: firstPort + 800, Slots: 1, Supervisors: map[string]string{"one": "localhost"},
	})
	testbed.Must(t, s.Start(t.Context()))
	return s, out
}
