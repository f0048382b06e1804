// SPDX-License-Identifier: Apache-2.0

// This file has a release's Java provider write the states of testdata/Values.java, and reads them and their exports with today's.

package upgrade

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestStoredJavaState continues the topology that the release was running. It then imports the release's export and submits the same JAR
// again, so that the states also meet the configuration that today's Nimbus gives a topology.
func TestStoredJavaState(t *testing.T) {
	today := testbed.Gust(t)
	eachArchiveSince(t, "0.2.0", func(t *testing.T, dir string) {
		t.Helper()
		s, out := startJavaSite(t, filepath.Join(dir, "java"), today, 1)
		out.expectValues(t, "values", "empty")
		testbed.Must(t, s.KillTopology(t.Context(), "values"))

		exports := filepath.Join(dir, "exports")
		run(t, s, "state", "exports", exports, "--verify")
		run(t, s, "state", "import", "restored", exports)
		run(t, s, "storm", "jar", filepath.Join(dir, "values.jar"), "Values", "restored")
		out.expectValues(t, "restored", "empty")
	})
}

// recordJavaState leaves the topology's JAR, a crashed site, a full export and an incremental one.
func recordJavaState(t *testing.T, dir, binary string) {
	t.Helper()
	s, out := startJavaSite(t, filepath.Join(dir, "java"), binary, 1)
	jar := filepath.Join(dir, "values.jar")
	compile(t, "testdata/Values.java", jar)
	testbed.Must(t, os.WriteFile(filepath.Join(string(out), "write"), nil, 0o600))
	run(t, s, "storm", "jar", jar, "Values", "values")
	out.expectValues(t, "values", "complete")
	for range 2 {
		run(t, s, "state", "export", "values", filepath.Join(dir, "exports"))
	}
	testbed.Must(t, s.Crash())
}

// compile makes a JAR of one source file.
func compile(t *testing.T, source, jar string) {
	t.Helper()
	classes := t.TempDir()
	execute(t, "javac", "--release", "17", "-proc:none", "-cp", shippedStorm(t)+"/lib-worker/*", "-d", classes, source)
	execute(t, "jar", "-cf", jar, "-C", classes, ".")
}

// startJavaSite starts a site on the Storm on which the archives' topologies were submitted.
func startJavaSite(t *testing.T, dir, binary string, workers int) (*gustcluster.Site, notes) {
	t.Helper()
	return startJavaSiteOn(t, shippedStorm(t), dir, binary, workers)
}

// startJavaSiteOn starts a site whose workers get the provider from the binary, because their copy of a Storm home lacks it.
func startJavaSiteOn(t *testing.T, original, dir, binary string, workers int) (*gustcluster.Site, notes) {
	t.Helper()
	testbed.NeedJava(t)
	testbed.JVMs(t, workers)
	home, out := t.TempDir(), newNotes(t)
	execute(t, "cp", "-RL", original+"/.", home)
	testbed.Must(t, os.RemoveAll(filepath.Join(home, "extlib", "gust-state.jar")))
	t.Setenv("GUST_STORM_HOME", home)
	t.Setenv("STORM_HOME", home)
	s := open(t, gustcluster.Options{
		Dir: dir, Binary: binary, Home: home, FirstPort: firstPort + 300, Slots: workers, Supervisors: map[string]string{"one": "localhost"},
		More: []string{"gust.worker.cds.enabled: false"}, // a class-data archive is large, and only a cache
	})
	testbed.Must(t, s.Start(t.Context()))
	return s, out
}

// expectValues checks what a topology notes about its states. The entries of "brief" expire a minute after they were recorded, and those of
// "lasting" after ten years.
func (n notes) expectValues(t *testing.T, topology, brief string) {
	t.Helper()
	for state, want := range map[string]string{"plain": "complete", "registered": "complete", "typed": "complete", "lasting": "complete", "brief": brief} {
		var got []byte
		await(t, "the state "+state+" of "+topology+" to be "+want, func() (bool, error) {
			got, _ = os.ReadFile(filepath.Join(string(n), topology+"."+state)) // it is absent at first
			// If this machine's clock is behind the time of the recording, the minute passes only while the task runs.
			return string(got) == want || len(got) > 0 && want != "empty", nil
		})
		if string(got) != want {
			t.Fatalf("state %s of %s: got %q, want %q", state, topology, got, want)
		}
	}
}
