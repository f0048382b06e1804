// SPDX-License-Identifier: Apache-2.0

// This file tests the checks of further Storm releases.

package doctor

import (
	"errors"
	"os"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestFurtherReleases(t *testing.T) {
	t.Parallel()
	jdk := t.TempDir()
	err := errors.Join(os.Mkdir(jdk+"/bin", 0o700), os.WriteFile(jdk+"/bin/java", nil, 0o700), os.WriteFile(jdk+"/release", []byte(`JAVA_VERSION="17.0.1"`), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	in := input(t, config.Conf{
		config.SupervisorWorkerVersionClasspathMap: map[string]any{"1.2.4": "/missing/*", "2.8.0": "/missing/*", "3.0.0": "/missing/*"},
		config.GustWorkerJavaHomeMap:               map[string]any{"1.2.4": jdk, "2.8.0": jdk, "3.0.0": jdk},
	})
	in.Sources.StormVersion = "2.8.3"
	found := checkReleases(t.Context(), in)
	if len(found) != 3 {
		t.Fatalf("findings %+v, want one for each release", found)
	}
	want(t, found[0], Blocks, "on the class path /missing/*")
	want(t, found[0], Blocks, "it needs Java 8 or 11")
	want(t, found[1], Works, "from the Storm home")
	want(t, found[2], Blocks, "too old for Storm 3.0.0")
	want(t, judgeSupervisor(&storm.SupervisorSummary{Version: "3.0.0"}, "2.8.3"), Blocks, "gust storm-home 3.0.0")
}

func TestAnOlderStormCannotSubmitOnANewJava(t *testing.T) {
	t.Parallel()
	in := input(t, config.Conf{})
	in.Sources.StormHome = t.TempDir()
	for _, c := range []struct {
		storm   string
		java    int
		verdict Verdict
		says    string
	}{{"2.8.0", 24, Blocks, "cannot submit"}, {"2.8.1", 25, Works, "Java 25"}, {"2.4.0", 21, Works, "Java 21"}} {
		in.Sources.StormVersion = c.storm
		found := checkRuntime(in, stormhome.Java{Path: "java", Major: c.java}, nil, true)
		want(t, found[1], c.verdict, c.says)
	}
}
