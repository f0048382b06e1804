// SPDX-License-Identifier: Apache-2.0

package container

// This file tests the command lines of workers of several Storm releases.

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

func TestWorkersBesideAStorm3Home(t *testing.T) {
	t.Parallel()
	const bridge = "storm.meta.serialization.delegate%3Dorg.apache.storm.serialization.GzipBridgeThriftSerializationDelegate"
	own := t.TempDir()
	testbed.Must(t, os.WriteFile(filepath.Join(own, "storm.yaml"), nil, 0o600))
	layout := localstate.Layout{Local: t.TempDir()}
	for version, want := range map[string]struct{ java, path, options string }{
		"3.1.0": {"/jdk", "/state.jar:/storm/extlib/*:/conf", "i%3D1"},
		"2.6.4": {"/jdk", "/state.jar:/v28/*:/conf", bridge + ",i%3D1"},
		"2.4.0": {"/jdk11", "/state.jar:/v24/*:" + layout.Supervisor() + "/worker-conf", bridge},
		"1.2.3": {"/jdk8", "/state.jar:/v12/*:" + own, bridge},
	} {
		if version == "3.1.0" {
			want.path = "/storm/lib-common/*:/storm/lib-worker/*:" + want.path
		}
		cmd := Command{StateJar: "/state.jar", Topology: Topology{Version: version, Dir: "/t"}, Host: Host{
			StormHome: "/storm", StormVersion: "3.0.0", JavaHome: "/jdk", ConfDir: "/conf", Intervals: map[string]int{"i": 1},
			Conf: config.Conf{
				config.StormMetaSerializationDelegate:      "org.apache.storm.serialization.ZstdBridgeThriftSerializationDelegate",
				config.SupervisorWorkerVersionClasspathMap: map[string]any{"1.2.4": "/v12/*:" + own, "2.4.0": "/v24/*", "2.8.3": "/v28/*"},
				config.GustWorkerJavaHomeMap:               map[string]any{"1.2.4": "/jdk8", "2.4.0": "/jdk11"},
			},
		}}
		testbed.Must(t, provideConf(layout, &cmd, false))
		got := build(t, cmd)
		path := strings.TrimSuffix(got.Args[slices.Index(got.Args, "-cp")+1], ":/t/stormjar.jar")
		if options := option(got.Args, "-Dstorm.options="); got.Path != want.java+"/bin/java" || path != want.path || options != want.options {
			t.Errorf("Storm %s runs %s on %s with the options %q, want %+v", version, got.Path, path, options, want)
		}
	}
}
