// SPDX-License-Identifier: Apache-2.0

// Tests of the workers of a Storm home with several releases.

package container

import (
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestAWorkerRunsOnItsReleaseOfTheHome(t *testing.T) {
	t.Parallel()
	const two = "/storm/releases/2.8.3/lib-worker/*:/storm/extlib/*"
	const three = "/storm/lib-common/*:/storm/lib-worker/*:/storm/extlib/*"
	for name, c := range map[string]struct{ version, noted, classPath, java string }{
		"Storm2":        {"2.6.4", "", two, "/jdk-21/bin/java"},
		"Storm3":        {"3.2.0", "", three, "/jdk/bin/java"},
		"NotedByNimbus": {"", "3.2.0", three, "/jdk/bin/java"},
		"OlderThanNote": {"", "", two, "/jdk-21/bin/java"},
	} {
		cmd := Command{
			Host: Host{
				StormHome: "/storm", StormVersion: "3.2.0", JavaHome: "/jdk", Libraries: map[string]string{"3.2.0": "/storm", "2.8.3": "/storm/releases/2.8.3"},
				Conf: config.Conf{
					config.SupervisorWorkerVersionClasspathMap: map[string]any{"2.8.3": "/unused/*"},
					config.GustWorkerJavaHomeMap:               map[string]any{"2.8.3": "/jdk-21"},
				},
			},
			Topology: Topology{Version: c.version, Conf: config.Conf{config.GustStormVersion: c.noted}},
		}
		invocation, err := cmd.onOwnRelease().Build()
		if err != nil {
			t.Fatal(err)
		}
		if got := invocation.Args[slices.Index(invocation.Args, "-cp")+1]; !strings.HasPrefix(got, c.classPath) {
			t.Errorf("%s: the class path is %s, want it to begin with %s", name, got, c.classPath)
		}
		if invocation.Path != c.java {
			t.Errorf("%s: the Java is %s, want %s", name, invocation.Path, c.java)
		}
	}
}
