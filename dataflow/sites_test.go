// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file checks how a dataflow is cut into parts and declared to Nimbus. Package sim runs the parts.

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/topology"
)

// twoSites counts the numbers of eu and us in us.
func twoSites(write func(Result[int64, int64]) error) *Dataflow {
	df := New("job")
	df.KeyGroups = 2
	numbers := FromSites(df, "in", []string{"eu", "us"}, func(string) Source[int64] { return Slice([]int64{1, 2, 3}) }, EventTime(time.UnixMilli, 0))
	counts := Aggregate(KeyBy(numbers, func(n int64) int64 { return n % 2 }), "count", Tumbling(time.Second), Count[int64]())
	To(counts, "out", Func(write), InSite("us"))
	return df
}

func ignoreResult(Result[int64, int64]) error { return nil }

func TestEachSiteGetsItsPart(t *testing.T) {
	plan, err := twoSites(ignoreResult).Build()
	const want = `site eu:
in-eu, in (tasks: 1) -> count.eu.combine
count.eu.combine (tasks: 2) -> count.eu.outbox
count.eu.outbox (tasks: 1)
site us:
in-us, in (tasks: 1) -> count
count.eu.inbox (tasks: 1) -> count
count (tasks: 2) -> out
out (tasks: 1)
`
	if err != nil || plan.String() != want {
		t.Errorf("got %v (%v), want %s", plan, err, want)
	}
}

func TestALocalRunHasAllSites(t *testing.T) {
	var got []int64
	err := twoSites(func(r Result[int64, int64]) error { got = append(got, r.Value); return nil }).Run(t.Context(), RunOptions{})
	if slices.Sort(got); err != nil || !slices.Equal(got, []int64{2, 4}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestMistakesAboutSites(t *testing.T) {
	numbers, same := Slice([]int64{1}), func(n int64) int64 { return n }
	df := New("job")
	Discard(Map(From(df, "a", numbers, InSite("EU")), same).Named("map").InSite("us"))
	Discard(From(df, "b", numbers, InSite("eu"), InSite("us"), FollowClock(time.Second)))
	Discard(FromSites[int64](df, "c", nil, nil))
	_, err := df.Build()
	rigFails(t, err, `"a": "EU" is not the name of a site`, `"map": it has no state`, `"b": it names the sites eu and us`,
		`"b": FollowClock applies to idle splits`, `"c": FromSites needs at least one site`)

	df = twoSites(ignoreResult)
	df.Replicas, df.OutboxBytes, df.OutboxTasks = 2, -1, -1
	Discard(From(df, "nowhere", numbers))
	_, err = df.Build()
	rigFails(t, err, "cannot have two replicas", "OutboxBytes is -1", "OutboxTasks is -1", `"nowhere": other operators name their sites`)

	df = New("job")
	both := FromSites(df, "in", []string{"eu", "us"}, func(string) Source[int64] { return numbers }, EventTime(time.UnixMilli, 0))
	To(both, "out", Func(func(int64) error { return nil }))
	_, err = df.Build()
	rigFails(t, err, `"out": its input arises in the sites eu, us`)

	df = New("job")
	channels := Map(From(df, "in", numbers, EventTime(time.UnixMilli, 0), InSite("eu")), func(int64) chan int { return nil })
	Discard(Aggregate(KeyBy(channels, func(chan int) int { return 0 }), "count", Sessions(time.Second), Count[chan int]()).InSite("us"))
	_, err = df.Build()
	rigFails(t, err, `"count": its input from site eu cannot be encoded`)
}

func TestTheConfCannotMoveAPart(t *testing.T) {
	job := twoSites(ignoreResult).job()
	conf := map[string]any{config.GustTopologyWorkerEngine: topology.DataflowEngine, config.GustTopologySites: map[string]string{
		"in-eu": "eu", "count.eu.combine": "eu", "count.eu.outbox": "eu", "in-us": "us", "count.eu.inbox": "us", "count": "us", "out": "us",
	}}
	declared, err := job.Storm(conf)
	if err != nil {
		t.Fatal(err)
	}
	if got := topology.StageSetting(declared, topology.InboxKey); !maps.Equal(got, map[string]string{"count.eu.outbox": "count.eu.inbox"}) {
		t.Errorf("the edges are %v", got)
	}
	for _, c := range []struct {
		key   string
		value any
		want  string
	}{
		{config.GustTopologySites, map[string]any{"*": []string{"eu", "us"}}, "names the site of each operator"},
		{config.GustTopologySites, map[string]any{}, "names the site of each operator"},
		{config.GustStateStandby, "lag", "do not fail over"},
		{config.GustShed, map[string]any{"in-eu": "oldest"}, "lose no records"},
	} {
		changed := maps.Clone(conf)
		changed[c.key] = c.value
		_, err := job.Storm(changed)
		rigFails(t, err, c.key, c.want)
	}
}
