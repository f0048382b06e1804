// SPDX-License-Identifier: Apache-2.0

// Tests of the choice of a Java and of a release.

package stormhome

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// machineWithJavas has a JDK of each version where the system's packages put them. jdk returns the directory of one.
func machineWithJavas(t *testing.T, versions ...string) (m Machine, jdk func(version string) string) {
	t.Helper()
	m = Machine{Root: t.TempDir()}
	jdk = func(version string) string { return filepath.Join(m.Root, "usr/lib/jvm/java-"+version) }
	for _, version := range versions {
		testbed.Must(t, os.MkdirAll(jdk(version)+"/bin", 0o755), testbed.WriteProgram(jdk(version)+"/bin/java", nil),
			os.WriteFile(jdk(version)+"/release", []byte(`JAVA_VERSION="`+version+`.0.1"`), 0o600))
	}
	return m, jdk
}

func TestAReleaseGetsAJavaThatRunsIt(t *testing.T) {
	m, jdk := machineWithJavas(t, "11", "17", "21", "25")
	for _, c := range []struct {
		usual   string
		workers Workers
		want    string
	}{
		{"25", Workers{"2.8.3", false}, ""},
		{"25", Workers{"2.8.3", true}, jdk("21")},
		{"25", Workers{"2.8.6", true}, ""},
		{"17", Workers{"2.8.3", true}, ""},
		{"17", Workers{"3.2.0", true}, jdk("25")},
	} {
		t.Setenv("JAVA_HOME", jdk(c.usual))
		if got := m.OtherJava(t.Context(), "/home", c.workers); got != c.want {
			t.Errorf("%+v beside Java %s get %q, want %q", c.workers, c.usual, got, c.want)
		}
	}
	home := t.TempDir()
	link := filepath.Join(home, "releases/2.8.3/java")
	testbed.Must(t, os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(jdk("21"), link))
	if got := m.OtherJava(t.Context(), home, Workers{Version: "2.8.3"}); got != link {
		t.Errorf("a release with a Java of its own gets %q, want %s", got, link)
	}
}

func TestTheNewestReleaseThatJavaRuns(t *testing.T) {
	_, jdk := machineWithJavas(t, "11", "17", "21", "25")
	for java, want := range map[string]string{"11": "3.2.0", "17": "2.8.3", "21": "2.8.3", "25": "3.2.0", "missing": "3.2.0"} {
		t.Setenv("JAVA_HOME", jdk(java))
		version, why := NewestForJava(t.Context(), "3.2.0", "2.8.3")
		if version != want {
			t.Errorf("Java %s gets Storm %s, want %s", java, version, want)
		}
		if explains := strings.HasSuffix(why, "is Java "+java); explains != (want == "2.8.3") {
			t.Errorf("Java %s gets Storm %s with the reason %q", java, version, why)
		}
	}
}
