// SPDX-License-Identifier: Apache-2.0

// This file has the variant of the dataflow that runs in three sites.

package dataflow

import (
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

var threeSites = []string{"eu", "us", "asia"}

// buildAcrossSites returns a job with the same output as the one in a single site. Each site reads the events of one remainder of their
// values. The short windows of odd keys receive records in us, and all other windows receive partial results in asia.
// The variants whose names begin with "sites-us-" lack the source in us, "sites-us-absent" has nothing there, and the others are later builds.
func buildAcrossSites(dir, variant string) *dataflow.Dataflow {
	df := dataflow.New("sums")
	df.CheckpointInterval, df.KeyGroups, df.Workers, df.OutboxTasks = 250*time.Millisecond, 2, 2, 2
	if variant == "sites-us-removed" {
		df.Removed = []string{"events-us", "even.us.combine", "even.us.outbox", "even.us.inbox", "long.us.combine", "long.us.outbox", "long.us.inbox"}
	}
	absent := variant == "sites-us-absent"
	if absent {
		df.Removed = []string{"events-us", "odd"}
		for _, edge := range []string{"even.us", "long.us", "files.us", "odd.eu", "odd.asia"} {
			df.Removed = append(df.Removed, edge+".outbox", edge+".inbox")
		}
	}
	df.DisableCombiner = variant == "sites-uncombined" || absent
	var shares []dataflow.Stream[event]
	for i, site := range threeSites {
		if site == "us" && strings.HasPrefix(variant, "sites-us-") {
			continue
		}
		all := dataflow.From(df, "events-"+site, paced{dir}, dataflow.OutOfOrderness(0), dataflow.InSite(site))
		if site == "us" {
			addEdgeFromUS(all, variant)
		}
		shares = append(shares, dataflow.Filter(all, func(e event) bool { return e.Value%3 == int64(i) }))
	}
	events := dataflow.Union(shares[0], shares[1:]...)
	even := dataflow.Filter(events, func(e event) bool { return e.Key%2 == 0 })
	key, sum := func(e event) int { return e.Key }, dataflow.Sum(func(e event) int64 { return e.Value })
	uncombined := dataflow.Ordered(func(sum int64, e event) int64 { return sum + e.Value }, func(sum int64) int64 { return sum })
	evenWindows := dataflow.Tumbling(shortWindow)
	if variant == "sites-sliding" {
		evenWindows = dataflow.Sliding(2*shortWindow, shortWindow)
	}
	results := dataflow.Union(
		dataflow.Aggregate(dataflow.KeyBy(even, key), "even", evenWindows, sum),
		dataflow.Aggregate(dataflow.KeyBy(events, key), "long", dataflow.Tumbling(longWindow), sum),
	)
	if !absent {
		odd := dataflow.Filter(events, func(e event) bool { return e.Key%2 == 1 })
		results = dataflow.Union(dataflow.Aggregate(dataflow.KeyBy(odd, key), "odd", dataflow.Tumbling(shortWindow), uncombined).InSite("us"), results)
	}
	lines := dataflow.Map(results, func(r dataflow.Result[int, int64]) string {
		return line(r.End.Sub(r.Start), r.Start.UnixMilli(), r.Key, r.Value)
	})
	dataflow.To(lines, "files", files{dir: dir}, dataflow.InSite("asia"))
	return df
}

// addEdgeFromUS gives some variants an edge whose records are part of no state.
func addEdgeFromUS(events dataflow.Stream[event], variant string) {
	switch variant {
	case "sites-numbers", "sites-crashing":
		numbers := dataflow.Map(events, func(e event) int64 {
			if variant == "sites-crashing" {
				go func() { panic("this build crashes in us") }()
			}
			return e.Value
		})
		dataflow.To(numbers, "extra", dataflow.Func(func(int64) error { return nil }), dataflow.InSite("asia"))
	case "sites-texts":
		texts := dataflow.Map(events, func(e event) string { return strconv.FormatInt(e.Value, 10) })
		dataflow.To(texts, "extra", dataflow.Func(func(string) error { return nil }), dataflow.InSite("asia"))
	}
}
