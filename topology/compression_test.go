// SPDX-License-Identifier: Apache-2.0

// This file tests the settings of tuple compression.

package topology_test

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestDecompressionLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		conf config.Conf
		own  string
		want int
	}{
		{config.Conf{config.TopologyTupleCompressionMaxDecompressedBytes: int64(5)}, "{}", 0},
		{config.Conf{config.TopologyTupleCompressionEnable: true}, "{}", 10 << 20},
		{config.Conf{config.TopologyTupleCompressionMaxDecompressedBytes: int64(5)}, `{"topology.tuple.compression.enable": true}`, 5},
	} {
		user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"b": {Common: &storm.ComponentCommon{JSONConf: &c.own}}}}
		if got := topology.DecompressionLimit(c.conf, user); got != c.want {
			t.Errorf("%v with a bolt's %s: %d, want %d", c.conf, c.own, got, c.want)
		}
	}
}
