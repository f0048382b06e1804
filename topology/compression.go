// SPDX-License-Identifier: Apache-2.0

// This file reads the settings of Storm 3's tuple compression.

package topology

import (
	"math"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// DecompressionLimit returns the size in bytes to which a compressed tuple of a topology may expand. It is 0 if neither the topology
// nor one of its components enables compression, and receivers then accept no compressed tuple, as in Storm.
func DecompressionLimit(conf config.Conf, t *storm.StormTopology) int {
	enabled := conf.Bool(config.TopologyTupleCompressionEnable, false)
	for _, c := range components(t) {
		own, _ := c.conf() // System has refused a conf that cannot be read
		enabled = enabled || own.Bool(config.TopologyTupleCompressionEnable, false)
	}
	if !enabled {
		return 0
	}
	return int(min(conf.Int(config.TopologyTupleCompressionMaxDecompressedBytes, 10<<20), math.MaxInt32))
}
