// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests workers of several Storm releases in one cluster.

package versions

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// ackingJar compiles testdata/Acking.java against a Storm home.
func ackingJar(t *testing.T, home string) string {
	t.Helper()
	classes, jar := t.TempDir(), filepath.Join(t.TempDir(), "acking.jar")
	for _, argv := range [][]string{
		{"javac", "--release", "8", "-proc:none", "-cp", filepath.Join(home, "lib-worker", "*"), "-d", classes, "testdata/Acking.java"},
		{"jar", "--create", "--file", jar, "-C", classes, "."},
	} {
		if out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", argv[0], err, out)
		}
	}
	return jar
}

// TestReleasesInOneCluster submits a topology with the client of each release, and waits until a worker of that release has acked.
func TestReleasesInOneCluster(t *testing.T) {
	testbed.NeedPart(t, "build/jdk-11", "make jres")
	testbed.NeedPart(t, "build/storm-home/1.2.4", "make storm-older")
	gustcluster.Need(t, testbed.JVMBudget)
	root, err := testbed.Root()
	if err != nil {
		t.Fatal(err)
	}
	homes := filepath.Join(root, "build", "storm-home")
	java11 := filepath.Join(root, "build", "jdk-11")
	if _, err := os.Stat(java11); err != nil {
		t.Fatalf("no Java 11 (make jres lays it out): %v", err)
	}
	versions := slices.Compact([]string{harness.Version, testbed.Storm2, "2.4.0", "1.2.4"}) // The cluster has four slots.
	more := []string{fmt.Sprintf("gust.worker.java.home.map: {1.2.4: %q}", java11), "supervisor.worker.version.classpath.map:"}
	for _, version := range versions {
		more = append(more, fmt.Sprintf("  %s: %q", version, filepath.Join(homes, version, "lib-worker", "*")))
	}
	jar := ackingJar(t, filepath.Join(homes, testbed.Storm2))
	cluster := gustcluster.NewDev(t, more...)
	w, results := work{running: open(t, cluster)}, t.TempDir()
	for _, version := range versions {
		if version != harness.Version {
			testbed.UseOlderStorm(t, version)
		}
		args := []string{"storm-" + strings.ReplaceAll(version, ".", "-"), filepath.Join(results, version)}
		if _, err := harness.Submit(t.Context(), cluster.Dir, harness.Submission{Main: "Acking", Jar: jar, Args: args}); err != nil {
			t.Fatal(err)
		}
	}
	for _, version := range versions {
		w.await(t, "an ack on a worker of Storm "+version, func() (bool, error) {
			text, _ := os.ReadFile(filepath.Join(results, version)) // It is missing or empty for a while.
			if len(text) > 0 && string(text) != version {
				return false, fmt.Errorf("the worker runs Storm %s", text)
			}
			return len(text) > 0, nil
		})
	}
}
