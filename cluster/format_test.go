// SPDX-License-Identifier: Apache-2.0

// This file tests the formats of the Thrift structs in znodes.

package cluster_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	zookeeper "github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/zstdframe/zstdtest"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

// storm3Beat is a ClusterWorkerHeartbeat of topology "wc" without executors, with its time of 1000 as i64 and an uptime of 7.
const storm3Beat = "\x0b\x00\x01\x00\x00\x00\x02wc" + "\x0d\x00\x02\x0c\x0c\x00\x00\x00\x00" +
	"\x0a\x00\x03\x00\x00\x00\x00\x00\x00\x03\xe8" + "\x08\x00\x04\x00\x00\x00\x07" + "\x00"

func TestDecodeReadsEveryFormat(t *testing.T) {
	t.Parallel()
	zipped, err := cluster.Pack([]byte(storm3Beat))
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{"gzip": zipped, "Zstd": zstdtest.Frame([]byte(storm3Beat), 0), "plain": []byte(storm3Beat)} {
		var beat storm.ClusterWorkerHeartbeat
		if err := cluster.Decode(t.Context(), data, &beat); err != nil || beat.StormID != "wc" || beat.TimeSecs != 1000 || beat.UptimeSecs != 7 {
			t.Errorf("%s: %v, %v", name, &beat, err)
		}
		for n := range data {
			if cluster.Decode(t.Context(), data[:n], new(storm.ClusterWorkerHeartbeat)) == nil {
				t.Errorf("%s: %d of %d bytes are accepted", name, n, len(data))
			}
		}
	}
	if cluster.Decode(t.Context(), make([]byte, 100), new(storm.LogConfig)) == nil {
		t.Error("zeros are accepted as a struct without required fields")
	}
}

func TestZstdIsBounded(t *testing.T) {
	t.Parallel()
	bomb := zstdtest.Frame(nil, 2<<30)
	if err := cluster.Decode(t.Context(), bomb, new(storm.StormBase)); !errors.Is(err, znode.ErrExpands) {
		t.Errorf("2 GiB of zeros give %v", err)
	}
	var fault storm.ErrorInfo
	if err := cluster.Decode(t.Context(), bomb, &fault); err != nil || !strings.Contains(fault.Error, "more than 1 MiB") {
		t.Errorf("as a component's error, they give %q, %v", fault.Error, err)
	}
	// The limit for errors is below the window of Storm's frames.
	small := zstdtest.Frame([]byte("\x0b\x00\x01\x00\x00\x00\x04boom\x08\x00\x02\x00\x00\x00\x01\x00"), 0)
	if err := cluster.Decode(t.Context(), small, &fault); err != nil || fault.Error != "boom" {
		t.Errorf("a small error gives %q, %v", fault.Error, err)
	}
}

func TestStateWritesWhatTheDelegateReads(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	raw, _, err := zookeeper.Connect(z.servers(), 30*time.Second, zookeeper.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	const gzip, zstd, plain = "\x1f\x8b", "\x28\xb5\x2f\xfd", "\x0b\x00\x01"
	for delegate, magic := range map[string]string{"Gzip": gzip, "GzipBridge": gzip, "ZstdBridge": gzip, "Zstd": zstd, "": plain} {
		conf := config.Conf{config.StormMetaSerializationDelegate: "org.apache.storm.serialization." + delegate + "ThriftSerializationDelegate"}
		cfg := cluster.ConfigFrom(conf)
		cfg.Servers, cfg.ConnectTimeout = z.servers(), limit
		s, err := cluster.Connect(t.Context(), cfg, zap.NewNop())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Close)
		id := "wc" + delegate
		batch := s.Batch()
		batch.SetStorm(t.Context(), id, &storm.StormBase{Name: id, Status: storm.TopologyStatus_ACTIVE})
		err = errors.Join(batch.Commit(t.Context()), s.SetWorkerBeat(t.Context(), id, "n", 1, &storm.ClusterWorkerHeartbeat{StormID: id}),
			s.AddError(t.Context(), id, "c", &storm.ErrorInfo{Error: "boom"}, 1))
		if err != nil {
			t.Fatal(err)
		}
		for _, node := range []string{"/storms/" + id, "/workerbeats/" + id + "/n-1", "/errors/" + id + "/c-last-error"} {
			var data []byte
			testbed.Until(t, "reading "+node, func() bool { data, _, err = raw.Get("/storm" + node); return err == nil })
			if !bytes.HasPrefix(data, []byte(magic)) {
				t.Errorf("%s holds % x, want it to begin with % x", node, data, magic)
			}
		}
		if base, err := z.connect().Storm(t.Context(), id); err != nil || base.GetName() != id {
			t.Errorf("a client that writes gzip reads %v, %v", base, err)
		}
	}
}
