// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests the mistakes that building reports for keyed operators.

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

type visit struct {
	User  string
	Time  time.Time
	Cents int64
}

func userOf(v visit) string    { return v.User }
func timeOf(v visit) time.Time { return v.Time }
func centsOf(v visit) int64    { return v.Cents }

// aggregating returns a function that adds the operator "x".
func aggregating[K comparable, A, V any](key func(visit) K, w dataflow.Windows, a dataflow.Aggregator[visit, A, V]) func(dataflow.Stream[visit]) {
	return func(s dataflow.Stream[visit]) {
		dataflow.Discard(dataflow.Aggregate(dataflow.KeyBy(s, key), "x", w, a))
	}
}

func processing[S any](f dataflow.ProcessFunction[string, visit, S, int]) func(dataflow.Stream[visit]) {
	return func(s dataflow.Stream[visit]) { dataflow.Discard(dataflow.Process(dataflow.KeyBy(s, userOf), "x", f)) }
}

func TestMistakesInKeyedOperatorsAreReported(t *testing.T) {
	type function = dataflow.ProcessFunction[string, visit, int64, int]
	minute, count := dataflow.Tumbling(time.Minute), dataflow.Count[visit]()
	onRecord := func(*dataflow.ProcessContext[string, int64, int], visit) {}
	add, result := func(n int64, _ visit) int64 { return n }, func(n int64) int64 { return n }
	euros := func(v visit) float64 { return float64(v.Cents) / 100 }
	var side dataflow.SideOutput[int]
	for want, addOperator := range map[string]func(dataflow.Stream[visit]){
		"":                                aggregating(userOf, minute, dataflow.Mean(centsOf)),
		"window size, 0s, is not":         aggregating(userOf, dataflow.Windows{}, count),
		"whole number of milliseconds":    aggregating(userOf, dataflow.Sessions(time.Microsecond), count),
		"would be in no window":           aggregating(userOf, dataflow.Sliding(time.Second, time.Minute), count),
		"cannot have an offset":           aggregating(userOf, dataflow.Sessions(time.Second).Offset(time.Second), count),
		"use UnixMilli":                   aggregating(timeOf, minute, count),
		"key function":                    aggregating[int](nil, minute, count),
		"its aggregator is nil":           aggregating(userOf, minute, dataflow.NewAggregator(add, nil, result)),
		"k of at least 1":                 aggregating(userOf, minute, dataflow.TopK(0, func(visit, visit) int { return 0 })),
		"floating-point sum":              aggregating(userOf, minute, dataflow.Sum(euros)),
		"order in which records arrive":   aggregating(userOf, minute, dataflow.Ordered(add, result)),
		"in the order of arrival":         processing(function{OnRecord: onRecord}),
		"function OnRecord is nil":        processing(function{}),
		"expiry, 0s":                      processing(function{OnRecord: onRecord, ExpireByClock: true}),
		"already belongs to the operator": processing(function{OnRecord: onRecord, SideOutputs: []dataflow.AnySideOutput{&side, &side}}),
		"field Done":                      processing(dataflow.ProcessFunction[string, visit, struct{ Done chan int }, int]{}),
		"needs event time":                func(s dataflow.Stream[visit]) { aggregating(userOf, minute, count)(dataflow.Late(s)) },
		"use IntervalJoin": func(s dataflow.Stream[visit]) {
			users := dataflow.KeyBy(s, userOf)
			dataflow.Join(users, users, "x", dataflow.Sessions(time.Second), func(dataflow.Window, visit, visit) int { return 0 })
		},
		"greater than its upper bound": func(s dataflow.Stream[visit]) {
			users := dataflow.KeyBy(s, userOf)
			dataflow.IntervalJoin(users, users, "x", time.Second, 0, func(visit, visit) int { return 0 })
		},
	} {
		df := dataflow.New("test")
		df.Replicas = 2
		addOperator(dataflow.From(df, "in", dataflow.Slice([]visit{}), dataflow.EventTime(timeOf, 0)))
		var text string
		if _, err := df.Build(); err != nil {
			text = err.Error()
		}
		if !strings.Contains(text, want) || strings.Contains(text, `operator "x"`) != (want != "") {
			t.Errorf("want a mistake with %q, got %q", want, text)
		}
	}
}
