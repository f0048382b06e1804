// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file tests that mistakes are reported when a dataflow is built.

import (
	"context"
	"testing"
	"time"
)

func TestAllMistakesAreReportedTogether(t *testing.T) {
	df, other := New("my job"), New("other")
	df.KeyGroups, df.Removed = 0, []string{"kept"}
	numbers := Slice([]int64{1})
	s := From(df, "twice", numbers)
	rigCollect(s, "twice")
	rigCollect(s, "__system")
	rigCollect(s, "kept")
	From(df, "unread", numbers, Tasks(0))
	rigCollect(Union(s, From(other, "foreign", numbers)).Named("mixed"), "a")
	rigCollect(Map(s, func(int64) (v struct{ C chan int }) { return v }), "channels")
	Discard(Map[int64, int](s, nil).Named("empty"))
	Discard(From(df, "typed", numbers, EventTime(func(string) time.Time { return time.Time{} }, -1)))
	Discard(From(df, "unstamped", numbers, OutOfOrderness(0)))
	Discard(From(df, "untimed", numbers, IdleAfter(time.Second)))
	Discard(Late(Filter(s, func(int64) bool { return true }).Named("filter")))
	To(s, "option", &fakeSink{}, MaxJump(time.Second))
	timed := From(df, "timed", numbers, EventTime(time.UnixMilli, 0))
	Rejected(timed)
	addKeyed(stageSpec{name: "window", needsEventTime: true, inputs: []input{inputOf(Union(timed, s), exchange[int64]{})}})

	_, err := df.Build()
	rigFails(t, err, `dataflow "my job" is not valid:`+"\nits name is not valid", "KeyGroups is 0",
		`"twice": another operator has the same name`, `"__system": its name is not valid`, `"kept": it is listed in Removed`,
		`"unread": its output leads nowhere`, `"unread": Tasks is 0`, `"mixed": it reads a stream of another dataflow, "other"`,
		`"channels": its records cannot be encoded`, `"empty": its function is nil`, `"typed": its records have the type int64`,
		`"typed": its bound`, `"unstamped": the source gives no times`, `"untimed": IdleAfter and MaxJump need event time`,
		`"filter": only a source has late records`, `"option": the option MaxJump applies only to sources`,
		`"timed": its side output of rejected records leads nowhere`, `"window": it needs event time`)
	_, err = other.Build()
	rigFails(t, err, `"foreign": its output is read by an operator of another dataflow`)
}

func TestTwoReplicasRefuseWhatIsNotDeterministic(t *testing.T) {
	df, source := New("job"), newFakeSource()
	source.info = SourceInfo{Discover: time.Second, AtLeastOnce: true, Nondeterministic: "it rolls dice"}
	s := From(df, "in", source, EventTime(time.UnixMilli, 0), IdleAfter(time.Second))
	s = MapAsync(s, 1, time.Second, func(_ context.Context, v int64) (int64, error) { return v, nil }).Named("ask")
	To(s, "out", &fakeSink{info: SinkInfo{Transactional: true}})
	if _, err := df.Build(); err != nil {
		t.Fatal(err)
	}
	df.Replicas = 2
	_, err := df.Build()
	rigFails(t, err, `"in": it cannot run with two replicas`, "it rolls dice", "discovers splits", "cannot replay", "IdleAfter",
		`"ask": it cannot run`, `"out": it cannot run`, "it is transactional")
}
