// SPDX-License-Identifier: Apache-2.0

// This file has a release store the fields and the Trident state of testdata/Unchanged.java, and continues both topologies on today's build.

package upgrade

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// shifted is what the kept lambda makes of 100. It has captured the last number.
const shifted = "105"

func TestStoredFieldsAndTridentState(t *testing.T) {
	today := testbed.Gust(t)
	eachArchiveSince(t, "0.3.0", func(t *testing.T, dir string) {
		t.Helper()
		_, out := startJavaSite(t, filepath.Join(dir, "unchanged"), today, 2)
		out.expectUnchanged(t)
	})
}

func TestStoredSetAndConcurrentMap(t *testing.T) {
	today := testbed.Gust(t)
	eachArchiveSince(t, "0.5.0", func(t *testing.T, dir string) {
		t.Helper()
		s, out := startJavaSite(t, filepath.Join(dir, "unchanged"), today, 2)
		out.expectByKey(t, s)
	})
}

func TestStoredKeysOfAnyClass(t *testing.T) {
	today := testbed.Gust(t)
	eachArchiveSince(t, "0.6.0", func(t *testing.T, dir string) {
		t.Helper()
		_, out := startJavaSite(t, filepath.Join(dir, "unchanged"), today, 2)
		out.expectForms(t)
	})
}

func TestStoredLambda(t *testing.T) {
	today := testbed.Gust(t)
	eachArchiveSince(t, "0.7.0", func(t *testing.T, dir string) {
		t.Helper()
		_, out := startJavaSite(t, filepath.Join(dir, "unchanged"), today, 2)
		out.awaitText(t, "lambda", shifted)
	})
}

// recordUnchanged leaves a crashed site with both topologies.
func recordUnchanged(t *testing.T, dir, binary string) {
	t.Helper()
	s, out := startJavaSite(t, filepath.Join(dir, "unchanged"), binary, 2)
	jar := filepath.Join(t.TempDir(), "unchanged.jar")
	compile(t, "testdata/Unchanged.java", jar)
	testbed.Must(t, os.WriteFile(filepath.Join(string(out), "write"), nil, 0o600))
	run(t, s, "storm", "jar", jar, "Unchanged", "fields")
	run(t, s, "storm", "jar", jar, "Unchanged", "trident")
	out.awaitText(t, "acked", "6")
	out.awaitText(t, "committed", "yes")
	out.expectUnchanged(t)
	out.expectByKey(t, s)
	out.expectForms(t)
	out.awaitText(t, "lambda", shifted)
	testbed.Must(t, s.Crash())
}

// expectForms checks the fields of the bolt "forms".
func (n notes) expectForms(t *testing.T) {
	t.Helper()
	n.awaitText(t, "forms", "[0/0/0, 1/2/3, 2/4/6, 3/6/9, 4/8/12, 5/10/15] [0, 1, 2, 3, 4, 5] [0, 1, 2] numbers/5")
}

// expectByKey checks the set and the concurrent map, and that neither is stored as a snapshot.
func (n notes) expectByKey(t *testing.T, s *gustcluster.Site) {
	t.Helper()
	n.awaitText(t, "by-key", "[0, 1, 2, 3, 4, 5] {0=0, 1=1, 2=4, 3=9, 4=16, 5=25}")
	awaitOutput(t, s, "true", "state", "get", "fields", "5", "--component", "keep", "--field", "seen")
	awaitOutput(t, s, "25", "state", "get", "fields", "5", "--component", "keep", "--field", "squares")
}

func (n notes) expectUnchanged(t *testing.T) {
	t.Helper()
	n.awaitText(t, "fields", "{even=[0, 2, 4], odd=[1, 3, 5]} {even=3, odd=3} [0, 1, 2, 3, 4, 5] 15")
	n.awaitText(t, "trident", "{once=21, twice=42}")
}
