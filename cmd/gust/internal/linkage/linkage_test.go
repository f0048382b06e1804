// SPDX-License-Identifier: Apache-2.0

// This file checks classes that were compiled against another Storm.

package linkage_test

import (
	"archive/zip"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cmd/gust/internal/linkage"
	"github.com/gust-stream/gust/internal/runtimes/jars"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/testbed"
)

func stormJars(t *testing.T) []string {
	t.Helper()
	return stormhome.Jars(filepath.Join(testbed.Need(t, testbed.Home), "lib-worker"))
}

// compile compiles the sources together, and returns a JAR with those of the package app.
func compile(t *testing.T, sources map[string]string) string {
	t.Helper()
	testbed.NeedJava(t)
	dir := t.TempDir()
	args := []string{"-J-XX:TieredStopAtLevel=1", "-d", dir}
	for name, text := range sources {
		args = append(args, filepath.Join(dir, name+".java"))
		if err := os.WriteFile(args[len(args)-1], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if said, err := exec.CommandContext(t.Context(), "javac", args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "app.jar"))
	if err != nil {
		t.Fatal(err)
	}
	jar := zip.NewWriter(file)
	if err := errors.Join(os.RemoveAll(filepath.Join(dir, "org")), jar.AddFS(os.DirFS(dir)), jar.Close(), file.Close()); err != nil {
		t.Fatal(err)
	}
	return file.Name()
}

func TestAJarForAnotherStorm(t *testing.T) {
	testbed.Long(t)
	storm := stormJars(t)
	jar := compile(t, map[string]string{
		"Fields":       "package org.apache.storm.tuple; public class Fields { public Fields(String... f) {} public Fields(int[] n) {} public long size() { return 0; } }",
		"BaseRichBolt": "package org.apache.storm.topology.base; public class BaseRichBolt { protected int gone; }",
		"Removed":      "package org.apache.storm; public class Removed {}",
		"LocalCluster": "package org.apache.storm; public class LocalCluster {}",
		"App": `package app; import org.apache.storm.*; import org.apache.storm.tuple.Fields;
			class App { void run() { new LocalCluster(); new Fields("a").toString(); new Helper(); } }
			class Helper extends org.apache.storm.topology.base.BaseRichBolt { long run() { return new Fields(new int[0]).size() + gone + hashCode(); } }
			class Unused extends Removed {}`,
	})
	want := "the JAR uses what Storm 2.8.3 lacks: new org.apache.storm.tuple.Fields(int[]) (in app.Helper), " +
		"long org.apache.storm.tuple.Fields.size() (in app.Helper), app.Helper.gone (in app.Helper). That code fails if it runs"
	if got := linkage.Describe(linkage.Check(storm, []string{jar}, []string{"app.App"}), "2.8.3"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	got := linkage.Describe(linkage.Check(storm, []string{jar}, []string{"app.Unused"}), "2.8.3")
	if !strings.HasSuffix(got, "lacks: org.apache.storm.Removed (in app.Unused). Its classes cannot be loaded") {
		t.Error(got)
	}
}

func TestAJarThatFitsAndOnesThatCannotBeRead(t *testing.T) {
	t.Parallel()
	storm := stormJars(t)
	jar := filepath.Join(t.TempDir(), "library.jar")
	for _, content := range [][]byte{jars.State(), jars.State()[:1000], nil} {
		if err := os.WriteFile(jar, content, 0o600); err != nil {
			t.Fatal(err)
		}
		missing := linkage.Check(storm, []string{jar}, []string{"io.github.guststream.internal.worker.Extensions", "no.Such"})
		// The library uses Storm's Kafka connector only if the topology brings it.
		missing = slices.DeleteFunc(missing, func(m linkage.Missing) bool { return !m.Fatal && strings.HasPrefix(m.What, "org.apache.storm.kafka.") })
		if len(missing) > 0 {
			t.Errorf("a JAR of %d bytes lacks %+v", len(content), missing)
		}
	}
}
