// SPDX-License-Identifier: Apache-2.0

package stormhome

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// TestFindOrder removes the home that is found, again and again.
func TestFindOrder(t *testing.T) {
	t.Parallel()
	root, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	homes := []Home{
		{"gust/storm-home", BesideBinary},
		{"gust/build/storm-home/3.2.0", BesideBinary},
		{"gust/storm", BesideBinary},
		{"gust", NearBinary},
		{"data/storm/2.6.4", UserData}, // the default
		{"data/storm/2.10.0", UserData},
		{"data/storm/2.8.3", UserData},
		{"usr/share/gust/storm", Package},
		{"var/lib/storm/.local/share/gust/storm/2.8.3", Package},
		{"srv/apache [1]", OnPath},
		{"opt/storm", Usual},
		{"opt/apache-storm-2.8.3", Usual},
		{"opt/apache-storm-2.4.0", Usual},
		{"apache-storm-2.8.3", Usual},
	}
	for _, home := range homes {
		testbed.Must(t, os.MkdirAll(filepath.Join(root, home.Dir, workerLib), 0o700))
	}
	for _, dir := range []string{"own/bin", "links", "srv/apache [1]/bin"} {
		testbed.Must(t, os.MkdirAll(filepath.Join(root, dir), 0o700))
	}
	testbed.Must(t, os.WriteFile(root+"/own/bin/storm", nil, 0o600), os.WriteFile(root+"/srv/apache [1]/bin/storm", nil, 0o600),
		os.Symlink("../srv/apache [1]/bin/storm", root+"/links/storm"), SetDefault(root+"/data", "2.8.3"), SetDefault(root+"/data", "2.6.4"))
	m := Machine{Binary: root + "/gust/bin/gust", DataDir: root + "/data", Path: root + "/own/bin:.:" + root + "/links", Root: root}
	for _, want := range homes {
		want.Dir = filepath.Join(root, want.Dir)
		if got := m.Find(); got != want {
			t.Fatalf("found %v, want %v", got, want)
		}
		asRoot := m
		asRoot.IsRoot = true
		if got := asRoot.Find(); strings.Contains(got.Dir, "var/lib/storm") {
			t.Errorf("root takes %s, which topologies can write", got.Dir)
		}
		testbed.Must(t, os.Remove(filepath.Join(want.Dir, workerLib)))
	}
	if got := m.Find(); got != (Home{}) {
		t.Errorf("found %v where there is none", got)
	}
}

func TestCheckVersion(t *testing.T) {
	t.Parallel()
	for version, valid := range map[string]bool{
		"2.8.3": true, "2.8.4-SNAPSHOT": true, "2.8": false, "latest": false, "": false, "../2.8.3": false, "2.8.3/..": false,
		"2.8.3</version>": false, "-2.8.3": false, "2-8-3": false, "v2.8.3": false,
	} {
		if err := CheckVersion(version); (err == nil) != valid {
			t.Errorf("%q: %v", version, err)
		}
	}
}

func TestFindJava(t *testing.T) {
	for name, test := range map[string]struct {
		release, script, storm, says string
		major                        int
	}{
		"ByRelease":      {release: "A=\"1\"\nJAVA_VERSION=\"21.0.2\"\n", script: "exit 1", storm: "2.8.3", major: 21},
		"Wrapper":        {script: `echo 'Picked up JAVA_TOOL_OPTIONS: -Da="b"'; echo 'openjdk version "25-ea" 2025' >&2`, storm: "2.8.3", major: 25},
		"EightFor24":     {release: `JAVA_VERSION="1.8.0_402"`, storm: "2.4.0", major: 8},
		"EightFor26":     {release: `JAVA_VERSION="1.8.0_402"`, storm: "2.6.4", major: 8, says: "is Java 8, which is too old for Storm 2.6.4; install Java 11"},
		"ElevenFor28":    {release: `JAVA_VERSION="11.0.22"`, storm: "2.8.0", major: 11, says: "install Java 17 or newer"},
		"StubWithoutJVM": {script: "echo 'Unable to locate a Java Runtime.'; exit 1", storm: "2.8.3", says: "does not start (exit status 1: Unable to locate"},
		"Silent":         {storm: "2.8.3"},
	} {
		t.Run(name, func(t *testing.T) {
			home := t.TempDir()
			testbed.Must(t, os.Mkdir(home+"/bin", 0o700), os.WriteFile(home+"/release", []byte(test.release), 0o600),
				testbed.WriteProgram(home+"/bin/java", []byte("#!/bin/sh\n"+test.script+"\n")))
			t.Setenv("JAVA_HOME", home)
			java, err := FindJava(t.Context(), test.storm)
			if java.Major != test.major || (err == nil) != (test.says == "") || err != nil && !strings.Contains(err.Error(), test.says) {
				t.Errorf("Java %d, %v; want %d, %q", java.Major, err, test.major, test.says)
			}
		})
	}
}
