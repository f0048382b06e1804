// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs each of gust's JARs on the oldest Java that it is compiled for. "scripts/java-test --java-17" does so for the rest of the
// library for workers.

package versions

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/runtimes/jars"
	"github.com/gust-stream/gust/internal/testbed"
)

// useOldJava gives all processes that the test starts a JDK and Storm 2.4.0, which runs on Java 8. It returns the Storm home.
func useOldJava(t *testing.T, release string) string {
	t.Helper()
	home := testbed.NeedPart(t, "build/storm-stock/2.4.0", "make storm-older")
	jdk, err := filepath.EvalSymlinks(testbed.NeedPart(t, "build/jdk-"+release, "make jres"))
	testbed.Must(t, err)
	t.Setenv("GUST_STORM_HOME", home)
	t.Setenv("STORM_HOME", home)
	t.Setenv("JAVA_HOME", jdk)
	t.Setenv("PATH", filepath.Join(jdk, "bin")+string(filepath.ListSeparator)+os.Getenv("PATH"))
	return home
}

func printedBy(t *testing.T, argv ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", argv, err, out)
	}
	return string(out)
}

// awaitText waits until a file that matches a pattern contains a text, and returns that file's content.
func awaitText(t *testing.T, pattern, text string) (content string) {
	t.Helper()
	testbed.Until(t, text+" in "+pattern, func() bool {
		files, _ := filepath.Glob(pattern) // The patterns are well-formed.
		return slices.ContainsFunc(files, func(file string) bool {
			data, _ := os.ReadFile(file) // It may just be replaced.
			content = string(data)
			return strings.Contains(content, text)
		})
	})
	return content
}

func TestThePluginHostAndTheMaskingRunOnJava8(t *testing.T) {
	home := useOldJava(t, "8")
	dir := t.TempDir()
	classes := t.TempDir()
	jar := filepath.Join(dir, "classes.jar")
	printedBy(t, "javac", "-proc:none", "-cp", home+"/lib-worker/*:"+home+"/lib/*", "-d", classes, "testdata/Acking.java", "testdata/Notifier.java")
	printedBy(t, "jar", "cf", jar, "-C", classes, ".")
	t.Setenv("STORM_EXT_CLASSPATH_DAEMON", jar)
	cluster := gustcluster.NewDev(t, "nimbus.topology.action.notifier.plugin.class: Notifier", "notifier.file: "+dir+"/notified")
	testbed.Must(t, cluster.Start(t.Context()))
	t.Setenv("STORM_CONF_DIR", filepath.Join(cluster.Dir, "conf"))
	const secret = "open-sesame"
	printedBy(t, cluster.Binary, "storm", "jar", jar, "Acking", "acking", dir+"/acked", "-c", "storm.messaging.netty.tls.keystore.password="+secret)

	awaitText(t, dir+"/notified", "1.8")
	awaitText(t, dir+"/acked", "2.4.0")
	log := awaitText(t, cluster.Dir+"/logs/workers-artifacts/*/*/worker.log", "storm.messaging.netty.tls.keystore.password=*****")
	if strings.Contains(log, secret) {
		t.Error("the worker's log has the password")
	}
}

func TestTheLauncherAndTheDemoRunOnJava11(t *testing.T) {
	useOldJava(t, "11")
	dir := t.TempDir()
	testbed.Must(t, os.WriteFile(dir+"/demo.jar", jars.Demo(), 0o600))
	cluster := gustcluster.NewDev(t, "gust.worker.twin.enabled: true")
	testbed.Must(t, cluster.Start(t.Context()))
	t.Setenv("STORM_CONF_DIR", filepath.Join(cluster.Dir, "conf"))
	printedBy(t, cluster.Binary, "storm", "jar", dir+"/demo.jar", jars.DemoClass, "words", dir)

	awaitText(t, dir+"/count/*.now", "\t")
	workers, err := cluster.JavaWorkers()
	testbed.Must(t, err)
	if len(workers) == 0 {
		t.Fatal("no Java worker runs")
	}
	argv := testbed.Argv(workers[0])
	if !strings.HasPrefix(argv[0], os.Getenv("JAVA_HOME")) || !slices.Contains(argv, "io.github.guststream.launcher.Launcher") {
		t.Errorf("the worker does not run the launcher on Java 11: %q", argv)
	}
}

func TestTheComponentsOfNamedStreamsRunOnJava11(t *testing.T) {
	home := useOldJava(t, "11")
	const sources = "../../../federation/stream/java/src/main/java"
	testbed.Input(sources)
	classes := t.TempDir()
	printedBy(t, "javac", "-proc:none", "-cp", home+"/lib-worker/*", "-sourcepath", sources, "-d", classes, "testdata/Streams.java")
	if out := printedBy(t, "java", "-cp", classes+":"+home+"/lib-worker/*", "Streams"); !strings.Contains(out, "output_fields:[price]") {
		t.Errorf("the spout declares %s", out)
	}
}
