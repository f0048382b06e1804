// SPDX-License-Identifier: Apache-2.0

package releasedapi_test

import (
	"archive/zip"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func output(t *testing.T, argv ...string) []string {
	t.Helper()
	var complaints strings.Builder
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", argv[0], err, &complaints)
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if len(files) == 0 {
		t.Fatalf("no file is %s: %v", pattern, err)
	}
	return files
}

func TestReleasedJavaNames(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	testbed.NeedJava(t)
	home := testbed.Need(t, testbed.Home)
	classes := t.TempDir()
	javac := []string{"javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", home + "/lib-worker/*:../../runtimes/jars/gust-state.jar", "-d", classes}
	for _, module := range []string{"java", "federation/stream/java"} {
		testbed.Input("../../../" + module + "/src")
		javac = append(javac, glob(t, "../../../"+module+"/src/main/java/io/github/guststream/*/*.java")...)
	}
	output(t, javac...)
	// These are the classes that the user docs name, and those whose names are in stored topologies.
	promised := []string{"launcher.Detours$NoTask", "security.TlsTransportPlugin", "state.KeyValueStateProvider", "stream.StreamBolt", "stream.StreamSpout"}
	javap := []string{"javap", "-protected", "-cp", classes}
	for _, class := range promised {
		javap = append(javap, "io.github.guststream."+class)
	}
	var names []string
	class := "" // empty within a class that is not public
	for _, line := range output(t, javap...) {
		switch {
		case strings.HasPrefix(line, "public "):
			_, class, _ = strings.Cut(line, " io.github.guststream.")
			class, _, _ = strings.Cut(class, " ")
			names = append(names, strings.TrimSuffix(line, " {"))
		case !strings.HasPrefix(line, " "):
			class = ""
		case class != "":
			names = append(names, class+": "+strings.TrimSpace(line))
		}
	}
	releasedapi.Keeps(t, "java-names", names)
}

// Stored field state has the names of these classes, which are not public.
func TestStoredJavaClassesKeepTheirNames(t *testing.T) {
	t.Parallel()
	jar, err := zip.OpenReader("../../runtimes/jars/gust-state.jar")
	testbed.Must(t, err)
	defer func() { testbed.Must(t, jar.Close()) }()
	for _, class := range []string{"SerialStreams$Nested", "StoredLambda", "StoredPath", "StoredView"} {
		if _, err := fs.Stat(jar, "io/github/guststream/internal/codec/"+class+".class"); err != nil {
			t.Error(err)
		}
	}
}

// failures is a test that only counts its failures.
type failures struct {
	testing.TB

	count int
}

func (f *failures) Errorf(string, ...any) { f.count++ }

func TestOnlyRemovalsFail(t *testing.T) {
	t.Parallel()
	f := &failures{TB: t}
	releasedapi.Keeps(f, "metrics", append(releasedapi.List(t, "metrics")[2:], "a new one"))
	if f.count != 2 {
		t.Errorf("%d failures for two removals and an addition", f.count)
	}
}

func TestRecordingKeepsEarlierLines(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("GUST_RECORD_RELEASE", dir)
	releasedapi.Keeps(t, "names", []string{"old name", "both"})
	releasedapi.Keeps(t, "names", []string{"both", "new name"})
	if text, err := os.ReadFile(filepath.Join(dir, "names.txt")); string(text) != "both\nnew name\nold name\n" {
		t.Errorf("the list is %q, %v", text, err)
	}
}
