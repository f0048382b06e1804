// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the scenarios in java/, which drive the wrapped spout record by record, with each release of the connector.

package kafka

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

const (
	unknownConnector = "anUnknownConnectorRunsAsOnStorm"
	gapForRelease    = "leaveAGapForAnOlderRelease"
	libraryPath      = "internal/runtimes/jars/gust-state.jar"
)

// scenarios returns the names of the scenarios for a recognized connector.
func scenarios(t *testing.T) (names []string) {
	t.Helper()
	for _, file := range []string{"java/Scenarios.java", "java/CommitScenarios.java"} {
		source, err := os.ReadFile(file)
		testbed.Must(t, err)
		for _, match := range regexp.MustCompile(`(?m)^    static void (\w+)\(\)`).FindAllSubmatch(source, -1) {
			names = append(names, string(match[1]))
		}
	}
	if !slices.Contains(names, unknownConnector) {
		t.Fatalf("the scenarios are %q", names)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == unknownConnector || name == gapForRelease })
}

func TestTheSpoutRecordByRecord(t *testing.T) {
	kafkatest.Need(t)
	testbed.JVMs(t, 2)
	broker := startBroker(t, "offset.metadata.max.bytes=1024")
	t.Run("2.8", func(t *testing.T) { runScenarios(t, broker, filepath.Join(broker.Jars, "spout"), scenarios(t)...) })
	t.Run("upgrade and downgrade", func(t *testing.T) {
		connector := filepath.Join(broker.Jars, "spout")
		released := filepath.Join(releasedapi.Source(t, "0.6.0"), libraryPath)
		runWithLibrary(t, broker, connector, released, "beforeTheUpgrade")
		runScenarios(t, broker, connector, "afterTheUpgrade")
		runWithLibrary(t, broker, connector, released, "afterTheDowngrade")
	})
	few := []string{
		"anUpdateContinuesWithEachStrategy", "aSecondCrashAmongTheRangesLosesNothing", "aRetryRepeatsOnlyItsRecord", "compactionLosesNothing",
		"spoutsWithOneGroupAndTopicRunAsOnStorm", "rangesBeyondTheBrokersLimitAreCounted",
	}
	for release, names := range map[string][]string{"2.4.0": few, "2.2.1": few, "1.2.4": {unknownConnector}} {
		t.Run(release, func(t *testing.T) {
			connector := testbed.Need(t, func() (string, error) { return testbed.Find("", "build/kafka-spouts/"+release, "", "make kafka-older") })
			runScenarios(t, broker, connector, names...)
		})
	}
}

// TestAnOlderReleaseContinuesFromTheOffsets gives the workers of release 0.5.0 a commit with a topic's id and a finished range.
func TestAnOlderReleaseContinuesFromTheOffsets(t *testing.T) {
	w := startWordsOn(t, releasedapi.Binary(t, "0.5.0"), []string{"one"}) // Later releases skip the range.
	runScenarios(t, w.Broker, filepath.Join(w.Broker.Jars, "spout"), gapForRelease)
	w.Name = "released"
	w.submit("words.spouts=1")
	counts := map[string]int64{}
	w.await("the last three records", func() bool {
		samples, err := w.Samples(w.ctx)
		testbed.Must(t, err)
		for _, sample := range samples {
			maps.Copy(counts, sample.Counts)
		}
		return len(counts) >= 3
	})
	const want = "map[7:1 8:1 9:1]"
	if got := fmt.Sprint(counts); got != want {
		t.Errorf("the counts are %s, want %s", got, want)
	}
}

func runScenarios(t *testing.T, broker *kafkatest.Broker, connector string, names ...string) {
	t.Helper()
	root, err := testbed.Root()
	testbed.Must(t, err)
	runWithLibrary(t, broker, connector, filepath.Join(root, libraryPath), names...)
}

func runWithLibrary(t *testing.T, broker *kafkatest.Broker, connector, library string, names ...string) {
	t.Helper()
	classes := t.TempDir()
	path := strings.Join([]string{testbed.Need(t, testbed.Home) + "/lib-worker/*", connector + "/*", library, classes}, ":")
	run := func(argv ...string) string {
		said, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", argv[0], err, said)
		}
		return string(said)
	}
	run("javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-d", classes, "-cp", path,
		"java/Run.java", "java/Topic.java", "java/Scenarios.java", "java/CommitScenarios.java", "java/ReleaseScenarios.java")
	java := []string{"java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dbrokers=" + broker.Plain, "-cp", path, "Scenarios"}
	said := run(append(java, names...)...)
	failed := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return strings.Contains(said, "passed "+name+"\n") })
	if len(failed) > 0 {
		t.Errorf("%q have not passed:\n%s", failed, said)
	}
}
