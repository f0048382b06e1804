// SPDX-License-Identifier: Apache-2.0

//go:build live

package parquet

// This file has Spark read generated records, and old files together with new ones.

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestConformanceWithSpark(t *testing.T) {
	spark := conformtest.Spark(t)
	testbed.JVMs(t, 1)
	// Spark has no columns of UUIDs, and none of times in nanoseconds, which a user's time.Time gets unless its tag says otherwise.
	allows := func(s *conformtest.Shape) bool {
		return s.Kind != conformtest.UUID && (s.Kind != conformtest.Time || s.Option.Unit != time.Nanosecond || s.IsBound())
	}
	conformtest.Run(t, conformtest.Connector{
		Tag: "parquet", Options: commonOptions(), Allows: allows, Divisor: 5,
		Carry: func(t *testing.T, cases []*conformtest.Case) { readFiles(t, cases, spark, "Spark") }, //nolint:thelper // It is no helper.
	})
}

func TestSparkReadsOldAndNewFilesTogether(t *testing.T) {
	spark := conformtest.Spark(t)
	testbed.JVMs(t, 1)
	// A slice in a map is missing here, because Spark has always taken that of an old file for a single value.
	type row struct {
		Tags  []string
		Items []item
		Sizes map[string]int64
	}
	readTogether(t, spark, row{Tags: []string{"a", "b"}, Items: []item{{1, []int32{2, 3}}, {}}, Sizes: map[string]int64{"k": 4}}, "Spark")
}
