// SPDX-License-Identifier: Apache-2.0

// Command job is a dataflow with each kind of stateful operator. It reads the directory "in" and writes to "out". With UPGRADE_WATCH
// set, it waits for further files, so its windows stay open.
//
// The archives hold its checkpoints and its results, so its operators must not change. Those of later releases are chosen by
// UPGRADE_OPERATORS.
package main

import (
	"fmt"
	"os"
	"time"
	_ "time/tzdata"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/files"
	"github.com/gust-stream/gust/program"
)

type event struct {
	Key    string
	Second int64
}

type history struct {
	Seen map[int64]bool
	Last *time.Time
}

type keyed = dataflow.KeyedStream[string, event]

func second(e event) int64     { return e.Second }
func timeOf(e event) time.Time { return time.Unix(e.Second, 0) }

func aggregate[A, V any](s keyed, name string, w dataflow.Windows, a dataflow.Aggregator[event, A, V]) dataflow.Stream[string] {
	return dataflow.Map(dataflow.Aggregate(s, name, w, a), func(r dataflow.Result[string, V]) string {
		return fmt.Sprintf("%s %s %d %v", name, r.Key, r.Start.Unix(), r.Value)
	})
}

func process(s keyed, name string, inOrder bool) dataflow.Stream[string] {
	type call = dataflow.ProcessContext[string, history, string]
	return dataflow.Process(s, name, dataflow.ProcessFunction[string, event, history, string]{
		InOrder: inOrder,
		Expiry:  time.Hour,
		OnRecord: func(c *call, e event) {
			h, at := c.State(), timeOf(e)
			if h.Seen == nil {
				h.Seen = map[int64]bool{}
			}
			if h.Seen[e.Second] = true; h.Last == nil || at.After(*h.Last) {
				h.Last = &at
			}
			c.SetTimer(at.Add(10 * time.Minute))
		},
		OnTimer: func(c *call, at time.Time) {
			c.Emit(fmt.Sprintf("%s %s %d %v %d", name, c.Key(), at.Unix(), c.State().Seen, c.State().Last.Unix()))
		},
	})
}

func operatorsOf020(events dataflow.Stream[event], s keyed) dataflow.Stream[string] {
	minute := dataflow.Tumbling(time.Minute)
	return dataflow.Union(
		dataflow.Map(events, func(e event) string { return fmt.Sprint("read ", e) }),
		aggregate(s, "sum", minute, dataflow.Sum(second)),
		aggregate(s, "mean", dataflow.Sliding(time.Minute, 20*time.Second), dataflow.Mean(second)),
		aggregate(s, "session", dataflow.Sessions(10*time.Second), dataflow.Count[event]()),
		aggregate(s, "top", minute, dataflow.TopK(3, func(a, b event) int { return int(b.Second - a.Second) })),
		aggregate(s, "ordered", minute, dataflow.Ordered(func(all []int64, e event) []int64 { return append(all, e.Second) }, func(all []int64) []int64 { return all })),
		dataflow.Join(s, s, "join", minute, func(_ dataflow.Window, l, r event) string { return fmt.Sprint("join ", l, r) }),
		dataflow.IntervalJoin(s, s, "interval", 20*time.Second, 30*time.Second, func(l, r event) string { return fmt.Sprint("interval ", l, r) }),
		process(s, "timers", false),
		process(s, "in-order", true),
	)
}

// zoned has a time in a named zone, and two pointers to one number.
type zoned struct {
	First      time.Time
	Sum, Alias *int64
}

// operatorsOf030 returns the results of the operators and the kinds of values that are new in release 0.3.0.
func operatorsOf030(events dataflow.Stream[event], s keyed) dataflow.Stream[string] {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		panic(err)
	}
	type call = dataflow.ProcessContext[string, zoned, string]
	rare := dataflow.KeyBy(dataflow.Filter(events, func(e event) bool { return e.Second%7 == 0 && e.Key != "key-1" }), func(e event) string { return e.Key })
	minute := dataflow.Tumbling(time.Minute)
	updates := dataflow.AggregateUpdates(s, "updates", minute, dataflow.Sum(second), dataflow.Firing{Lateness: time.Minute})
	return dataflow.Union(
		dataflow.Map(events, func(e event) string { return fmt.Sprint("read ", e) }),
		aggregate(s, "days", dataflow.Days(berlin), dataflow.Sum(second)),
		dataflow.Map(updates, func(u dataflow.Update[string, int64]) string {
			return fmt.Sprint("update ", u.Key, u.Value, u.Revision)
		}),
		dataflow.LeftJoin(s, rare, "left", minute, func(_ dataflow.Window, l event, r *event) string { return fmt.Sprint("left ", l, r) }),
		dataflow.FullIntervalJoin(s, rare, "full", 20*time.Second, 30*time.Second, func(l, r *event) string { return fmt.Sprint("full ", l, r) }),
		dataflow.JoinTable(s, rare, "table", func(event) bool { return false }, func(l event, r *event) string { return fmt.Sprint("table ", l, r) }),
		dataflow.Process(s, "zoned", dataflow.ProcessFunction[string, event, zoned, string]{
			OnRecord: func(c *call, e event) {
				z := c.State()
				if z.Sum == nil {
					z.First = timeOf(e).In(berlin)
					z.Sum = new(int64)
					z.Alias = z.Sum
					c.SetTimer(z.First.Add(10 * time.Minute))
				}
				*z.Sum += e.Second
			},
			OnTimer: func(c *call, _ time.Time) {
				c.Emit(fmt.Sprint("zoned ", c.Key(), c.State().First.Location(), *c.State().Alias))
			},
		}),
	)
}

func main() {
	var options []files.SourceOption
	if os.Getenv("UPGRADE_WATCH") != "" {
		options = append(options, files.Watch(100*time.Millisecond))
	}
	df := dataflow.New("job")
	df.KeyGroups = 2
	events := dataflow.From(df, "in", files.JSONLines[event]("in", options...), dataflow.EventTime(timeOf, time.Hour), dataflow.Tasks(1))
	operators := operatorsOf020
	if os.Getenv("UPGRADE_OPERATORS") == "0.3.0" {
		operators = operatorsOf030
	}
	lines := operators(events, dataflow.KeyBy(events, func(e event) string { return e.Key }))
	// A checkpoint names the output by its absolute path, and this one is right wherever an archive is unpacked.
	dataflow.To(lines, "out", files.Sink("/proc/self/cwd/out", dataflow.Text()), dataflow.Tasks(1))
	program.Main(df.Topology())
}
