// SPDX-License-Identifier: Apache-2.0

// This file tests the warnings about weaknesses of Storm's own code.

package doctor

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestTheAdviceOnVulnerabilitiesKeepsTopologiesRunning(t *testing.T) {
	t.Parallel()
	for version, hasOldGraphs := range map[string]bool{"2.8.3": true, "2.8.9": false} {
		advice := fmt.Sprint(judgeAdvisories(version, nil, "STORM_HOME"))
		if !strings.Contains(advice, "keep the old one in supervisor.worker.version.classpath.map") || strings.Contains(advice, "Trident") != hasOldGraphs {
			t.Errorf("Storm %s: %s", version, advice)
		}
	}
}

func TestANewerStormIsNotOfferedAsTheCureForGustsProvider(t *testing.T) {
	t.Parallel()
	if advice := fmt.Sprint(judgeAdvisories("2.8.10", nil, "STORM_HOME")); !strings.Contains(advice, "gust's provider accepts unregistered classes on every release") {
		t.Errorf("the advice is %s", advice)
	}
}

func TestKnownVulnerabilities(t *testing.T) {
	t.Parallel()
	numbers := func(in Input) string {
		ids := regexp.MustCompile(`CVE-\d+-\d+`).FindAllString(fmt.Sprint(checkSecurity(t.Context(), in)), -1)
		return regexp.MustCompile(`CVE-\d+-`).ReplaceAllString(strings.Join(ids, " "), "")
	}
	for version, want := range map[string]string{
		"2.2.0": "40865 35337 82435 82436", "2.1.1": "35337 82435 82436", "2.8.3": "35337 82435 82436",
		"2.8.10": "82435 82436", "3.0.0-SNAPSHOT": "82435 82436", "3.1.0": "", "unknown": "",
	} {
		in := input(t, nil)
		in.Sources.StormHome, in.Sources.StormVersion = t.TempDir(), version
		if got := numbers(in); got != want {
			t.Errorf("Storm %s has %q, want %q", version, got, want)
		}
	}
	lib := t.TempDir()
	for _, jar := range []string{"/log4j-core-2.11.2.jar", "/log4j-core-2.12.4.jar", "/log4j-core-2.15.0.jar", "/log4j-core-2.17.1.jar"} {
		if err := os.WriteFile(lib+jar, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	in := input(t, config.Conf{config.SupervisorWorkerVersionClasspathMap: map[string]any{"2.3.0": lib + "/*"}})
	in.Sources.StormHome = ""
	if got := numbers(in); got != "35337 82435 82436 44228 45046" {
		t.Errorf("a further release has %q", got)
	}
}

func TestVulnerabilitiesOfTheShadedZooKeeper(t *testing.T) {
	t.Parallel()
	count := func(dir string) int {
		return strings.Count(fmt.Sprint(judgeAdvisories("3.1.0", []string{dir}, "STORM_HOME")), "fixed in ZooKeeper")
	}
	for version, want := range map[string]int{"3.5.9": 0, "3.8.4": 2, "3.8.6": 0, "3.9.4": 2, "3.9.5": 0} {
		var packed bytes.Buffer
		jar := zip.NewWriter(&packed)
		err := jar.AddFS(fstest.MapFS{"META-INF/maven/org.apache.zookeeper/zookeeper/pom.properties": {Data: []byte("version=" + version + "\n")}})
		dir := t.TempDir()
		if err := errors.Join(err, jar.Close(), os.WriteFile(dir+"/storm-shaded-deps-1.jar", packed.Bytes(), 0o600)); err != nil {
			t.Fatal(err)
		}
		if got := count(dir); got != want {
			t.Errorf("ZooKeeper %s has %d, want %d", version, got, want)
		}
	}
	if got := count(testbed.Need(t, testbed.Home) + "/lib-worker"); got != map[string]int{testbed.Storm2: 2}[testbed.Version] {
		t.Errorf("the bundled Storm %s has %d", testbed.Version, got)
	}
}

func TestVulnerabilitiesOfZooKeepersOwnJar(t *testing.T) {
	t.Parallel()
	for jar, want := range map[string]int{"zookeeper-3.8.4.jar": 2, "zookeeper-jute-3.8.4.jar": 0, "zookeeper-3.8.6.jar": 0, "zookeeper-3.4.14.jar": 0} {
		in := input(t, nil)
		in.Sources.StormHome = t.TempDir()
		if err := os.CopyFS(in.Sources.StormHome, fstest.MapFS{"lib/" + jar: {}}); err != nil {
			t.Fatal(err)
		}
		if found := fmt.Sprint(checkAdvisories(in)); strings.Count(found, jar) != want {
			t.Errorf("%s: %s", jar, found)
		}
	}
}

func TestUnboundLoginsOfJavaWorkers(t *testing.T) {
	t.Parallel()
	in := input(t, config.Conf{
		config.NimbusAuthorizer: "a.B", config.StormMessagingNettyAuthentication: true, config.StormMessagingNettyTlsEnable: true,
	})
	for home, want := range map[string]bool{"": false, t.TempDir(): true} {
		in.Sources.StormHome = home
		if found := fmt.Sprint(checkSecurity(t.Context(), in)); strings.Contains(found, "logins of Java workers") != want {
			t.Errorf("with the Storm home %q: %s", home, found)
		}
	}
}
