// SPDX-License-Identifier: Apache-2.0

// This file tests submits of topologies that were built for other Storm releases.

package nimbus_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// storm1ClassPath returns a class path with defaults of Storm 1.2 that differ from those of Storm 2, and with a storm.yaml.
func storm1ClassPath(t *testing.T) string {
	t.Helper()
	var jar bytes.Buffer
	archive, dir := zip.NewWriter(&jar), t.TempDir()
	file, err := archive.Create("defaults.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.Write([]byte("topology.transfer.buffer.size: 1024\ntopology.message.timeout.secs: 30\ntopology.disruptor.batch.size: 100\n"))
	err = errors.Join(err, archive.Close(), os.WriteFile(filepath.Join(dir, "storm-core-1.2.4.jar"), jar.Bytes(), 0o600),
		os.WriteFile(filepath.Join(dir, "storm.yaml"), []byte("topology.max.spout.pending: 5\n"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	return dir + "/*:" + dir
}

func builtWith(version string) *storm.StormTopology {
	topology := nimbustest.WordCount(1, 1, 1)
	topology.StormVersion = &version
	return topology
}

func TestTopologiesTakeTheDefaultsOfTheirRelease(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{
		config.TopologyMessageTimeoutSecs:          int64(77),
		config.SupervisorWorkerVersionClasspathMap: map[string]any{"1.1.0": "/missing/*", "1.2.4": storm1ClassPath(t), "3.0.0": "/missing/*"},
	}})
	c := site.Client(t)
	for name, want := range map[string]config.Conf{
		"1-2-3": {
			config.TopologyTransferBufferSize: 1024, config.TopologyMessageTimeoutSecs: 77, "topology.disruptor.batch.size": 100,
			config.TopologyMaxSpoutPending: 5, config.WorkerMetrics: nil,
		},
		"2-8-3": {config.TopologyTransferBufferSize: 1000, config.TopologyMaxSpoutPending: nil},
		"3-1-0": {config.TopologyTransferBufferSize: 1000, config.TopologyMessageTimeoutSecs: 77},
	} {
		saved := savedConf(t, c, nimbustest.Submit(t, c, name, nil, builtWith(strings.ReplaceAll(name, "-", "."))))
		for key, value := range want {
			if fmt.Sprint(saved[key]) != fmt.Sprint(value) {
				t.Errorf("%s: %s is %v, want %v", name, key, saved[key], value)
			}
		}
	}
	for version, says := range map[string]string{"1.1.0": "cannot read the defaults of Storm 1.1.0", "4.0.0": "Add that release to supervisor.worker.version"} {
		err := c.SubmitTopology(t.Context(), "refused", nimbustest.Upload(t, c), "{}", builtWith(version))
		if refused, ok := errors.AsType[*storm.InvalidTopologyException](err); !ok || !strings.Contains(refused.Msg, says) {
			t.Errorf("Storm %s gives %v, want %q", version, err, says)
		}
	}
}

func TestBlobsUnderTheStrictZstdDelegate(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(cfg *nimbus.Config) { cfg.Version = "3.0.0" }, Conf: config.Conf{
		config.StormMetaSerializationDelegate:      "org.apache.storm.serialization.ZstdThriftSerializationDelegate",
		config.SupervisorWorkerVersionClasspathMap: map[string]any{"2.8.3": "/missing/*"},
	}})
	c := site.Client(t)
	id := nimbustest.Submit(t, c, "wc", nil, builtWith("3.0.0"))
	for suffix, magic := range map[string]string{"-stormcode.ser": "\x28\xb5\x2f\xfd", "-stormconf.ser": "\x1f\x8b"} {
		download, err := c.BeginBlobDownload(t.Context(), id+suffix)
		if err != nil {
			t.Fatal(err)
		}
		if data, err := c.DownloadBlobChunk(t.Context(), download.Session); err != nil || !bytes.HasPrefix(data, []byte(magic)) {
			t.Errorf("%s begins with % .4x (%v), want % x", suffix, data, err, magic)
		}
	}
	err := c.SubmitTopology(t.Context(), "old", nimbustest.Upload(t, c), "{}", builtWith("2.8.3"))
	if refused, ok := errors.AsType[*storm.InvalidTopologyException](err); !ok || !strings.Contains(refused.Msg, "cannot read the Zstd state") {
		t.Errorf("Storm 2.8.3 gives %v", err)
	}
}
