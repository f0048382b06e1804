// SPDX-License-Identifier: Apache-2.0

// This file is the dataflow.

package main

import (
	"os"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/program"
)

func main() {
	withoutUS := os.Getenv("WITHOUT_US")
	df := dataflow.New("threesites")
	df.Conf[config.TopologyEnvironment] = map[string]any{"WITHOUT_US": withoutUS}
	from := func(site string) dataflow.Stream[int64] {
		numbers := dataflow.Generate(1, -1, func(int, int64, []int64, []int64) { <-time.After(100 * time.Millisecond) })
		return dataflow.From(df, "numbers-"+site, numbers, dataflow.InSite(site))
	}
	numbers := from("asia")
	if withoutUS == "" {
		numbers = dataflow.Union(numbers, from("us"))
	}
	dataflow.To(numbers, "out", dataflow.Func(func(int64) error { return nil }), dataflow.InSite("eu"))
	program.Main(df.Topology())
}
