// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests JDKs.

package versions

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// supported are the JDKs that workers run with, by feature release.
var supported = []string{"17", "21", "25"}

// jdks finds the JDKs of this machine: folder by feature release.
func jdks(t *testing.T) map[string]string {
	t.Helper()
	for _, feature := range []string{"17", "21"} {
		testbed.NeedPart(t, "build/jdk-"+feature, "make jres")
	}
	dirs, err := filepath.Glob("/usr/lib/jvm/*")
	if err != nil {
		t.Fatal(err)
	}
	root, err := testbed.Root()
	if err != nil {
		t.Fatal(err)
	}
	for _, feature := range supported {
		dirs = append(dirs, filepath.Join(root, "build", "jdk-"+feature))
	}
	if named := os.Getenv("JAVA_HOME"); named != "" {
		dirs = append(dirs, named)
	}
	version := regexp.MustCompile(`(?m)^JAVA_VERSION="(\d+)`)
	found := map[string]string{}
	for _, dir := range dirs {
		text, err := os.ReadFile(filepath.Join(dir, "release"))
		if err != nil {
			continue // no JDK, or one that does not say what it is
		}
		if m := version.FindSubmatch(text); m != nil {
			found[string(m[1])] = dir
		}
	}
	return found
}

// TestJDK runs workers and clients with each JDK that this machine has, or that make jres laid out. The cut leaves out the newest
// one, since the other tests run with the machine's default.
func TestJDK(t *testing.T) {
	found := jdks(t)
	features := slices.DeleteFunc(slices.Clone(supported), func(feature string) bool { return found[feature] == "" })
	t.Logf("this machine has JDK %v of %v", features, supported)
	if !live() {
		features = features[:2]
	}
	for _, feature := range features {
		t.Run("Java"+feature, func(t *testing.T) {
			home := found[feature]
			s := openOn(t, feature, home)
			w := s.submit(t, "WordCount", "words", nil)
			first := w.acking(t)
			if got := w.facts(t, first); got.Java != feature {
				t.Errorf("worker runs on Java %s in %s, want %s in %s", got.Java, got.JavaHome, feature, home)
			}
			kill(t, first)
			w.acking(t, first)
		})
	}
}

// openOn starts a cluster on a JDK. One before Java 25 gets Storm 2.
func openOn(t *testing.T, feature, home string) running {
	t.Helper()
	if feature != "25" {
		testbed.UseStorm2(t)
	}
	t.Setenv("JAVA_HOME", home)
	return open(t, gustcluster.NewDev(t))
}
