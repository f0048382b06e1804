// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file compiles the sources in testdata.

package values

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// language has a compiler in a directory that "make compilers" lays out.
type language struct {
	name, source string
	// compiler has the main class and its options. libraries are the patterns of the JARs that its programs need.
	compiler, libraries []string
}

var (
	kotlin = language{
		"kotlin", "Bolts.kt", []string{"org.jetbrains.kotlin.cli.jvm.K2JVMCompiler", "-no-stdlib", "-no-reflect"}, []string{"kotlin-stdlib-2*.jar"},
	}
	scala = language{"scala", "Bolts.scala", []string{"dotty.tools.dotc.Main"}, []string{"scala*-library*.jar"}}
)

func run(t *testing.T, env []string, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Env = append(cmd.Environ(), env...)
	said, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", program, args, err, said)
	}
	return string(said)
}

// buildJar returns a JAR with Channels, and with the bolts and the libraries of some languages.
func buildJar(t *testing.T, languages ...language) string {
	t.Helper()
	classes := t.TempDir()
	storm, err := filepath.Glob(filepath.Join(testbed.Need(t, testbed.Home), "lib-worker", "*.jar"))
	testbed.Must(t, err)
	path := classes
	for _, jar := range storm {
		path += string(os.PathListSeparator) + jar
	}
	run(t, nil, "javac", "-proc:none", "-d", classes, "-cp", path, "testdata/Channels.java")
	for _, l := range languages {
		dir := testbed.NeedPart(t, filepath.Join("build", "compilers", l.name), "make compilers")
		for _, pattern := range l.libraries {
			libraries, err := filepath.Glob(filepath.Join(dir, pattern))
			testbed.Must(t, err)
			for _, library := range libraries {
				run(t, nil, "jar", "--extract", "--file", library, "--dir", classes)
			}
		}
		args := append([]string{"-XX:TieredStopAtLevel=1", "-cp", filepath.Join(dir, "*")}, l.compiler...)
		run(t, nil, "java", append(args, "-classpath", path, "-d", classes, filepath.Join("testdata", l.source))...)
		testbed.Must(t, os.RemoveAll(filepath.Join(classes, "META-INF")))
	}
	jar := filepath.Join(t.TempDir(), "sales.jar")
	run(t, nil, "jar", "--create", "--no-compress", "--file", jar, "-C", classes, ".")
	return jar
}
