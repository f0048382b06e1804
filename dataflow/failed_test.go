// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests the side output of failed records, and retries.

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
)

func share(v visit) string { return fmt.Sprint(v.User, 6/v.Cents) }

func fallibleOperators() map[string]func(dataflow.Stream[visit]) dataflow.Stream[string] {
	return map[string]func(dataflow.Stream[visit]) dataflow.Stream[string]{
		"Map": func(s dataflow.Stream[visit]) dataflow.Stream[string] { return dataflow.Map(s, share) },
		"TryMap": func(s dataflow.Stream[visit]) dataflow.Stream[string] {
			return dataflow.TryMap(s, func(v visit) (string, error) {
				if v.Cents == 0 {
					return "partial", errors.New("cannot divide by zero")
				}
				return share(v), nil
			})
		},
		"FlatMap": func(s dataflow.Stream[visit]) dataflow.Stream[string] {
			return dataflow.FlatMap(s, func(v visit, emit func(string)) {
				if v.Cents == 0 {
					emit("partial")
				}
				emit(share(v))
			})
		},
		"MapAsync": func(s dataflow.Stream[visit]) dataflow.Stream[string] {
			return dataflow.MapAsync(s, 2, time.Minute, func(_ context.Context, v visit) (string, error) { return share(v), nil })
		},
	}
}

func collectFailures[U any](s dataflow.Stream[U]) *dataflowtest.Output[string] {
	return dataflowtest.Collect(dataflow.Map(dataflow.Failed[visit](s), func(f dataflow.Failure[visit]) string {
		return f.Operator + " " + f.Record.User + " " + f.Reason[max(strings.Index(f.Reason, "divide"), 0):]
	}), "failed")
}

func TestFailedRecordsAreSetAsideOnlyIfTheyAreRead(t *testing.T) {
	for name, operator := range fallibleOperators() {
		for _, read := range []bool{true, false} {
			df, in, visits := newVisits()
			shares := operator(visits).Named(name)
			out, failed := dataflowtest.Collect(shares, "out"), new(dataflowtest.Output[string])
			if read {
				failed = collectFailures(shares)
			}
			job := dataflowtest.Start(t, df)
			in.Send(visit{User: "ann", Cents: 1}, visit{User: "bob"}, visit{User: "eve", Cents: 2})
			if err := job.TryDrain(); read && err == nil {
				expectTexts(t, out, "ann6", "eve3")
				expectTexts(t, failed, name+" bob divide by zero")
			} else if read || err == nil || !strings.Contains(err.Error(), "User:bob") || !strings.Contains(err.Error(), name) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestHaltIsNotSetAside(t *testing.T) {
	df, in, visits := newVisits()
	kept := dataflow.Filter(visits, func(v visit) bool {
		if v.User == "bob" {
			panic(dataflow.Halt(errors.New("stop now")))
		}
		return share(v) != ""
	}).Named("keep")
	dataflow.Discard(kept)
	failed, job := collectFailures(kept), dataflowtest.Start(t, df)
	in.Send(visit{User: "ann"})
	job.Drain()
	expectTexts(t, failed, "keep ann divide by zero")
	if in.Send(visit{User: "bob"}); !strings.Contains(fmt.Sprint(job.TryDrain()), "stop now") {
		t.Error("the job has not stopped")
	}
}

func TestRetries(t *testing.T) {
	df, in, visits := newVisits()
	var calls [5]atomic.Int64
	permanent := errors.New("permanent")
	results := dataflow.MapAsync(visits, 8, time.Minute, func(_ context.Context, v visit) (string, error) {
		if n := calls[v.Cents].Add(1); v.User == "eve" {
			return "", permanent
		} else if n <= v.Cents {
			return "", errors.New("busy")
		}
		return v.User, nil
	}).Named("call").Retry(dataflow.Retries{Attempts: 3, Delay: time.Millisecond, If: func(err error) bool { return !errors.Is(err, permanent) }})
	out, failed := dataflowtest.Collect(results, "out"), collectFailures(results)
	job := dataflowtest.Start(t, df)
	in.Send(visit{User: "ann", Cents: 2}, visit{User: "bob", Cents: 3}, visit{User: "eve", Cents: 4}, visit{User: "joe"})
	job.Drain()
	if got := fmt.Sprint(out.Take(), calls[0].Load(), calls[2].Load(), calls[3].Load(), calls[4].Load()); got != "[ann joe] 1 3 3 1" {
		t.Error(got)
	}
	expectTexts(t, failed, "call bob after 3 attempts: busy", "call eve permanent")
}

func TestACallThatHangsIsRetried(t *testing.T) {
	df, in, visits := newVisits()
	var calls atomic.Int64
	results := dataflow.MapAsync(visits, 1, time.Millisecond, func(context.Context, visit) (string, error) {
		calls.Add(1)
		<-t.Context().Done()
		return "too late", nil
	}).Named("call").Retry(dataflow.Retries{Attempts: 2, Delay: time.Millisecond})
	dataflow.Discard(results)
	failed, job := collectFailures(results), dataflowtest.Start(t, df)
	in.Send(visit{User: "ann"})
	job.Drain()
	expectTexts(t, failed, "call ann after 2 attempts: the call did not return within 1ms: context deadline exceeded")
}

func TestMistakesAroundFailures(t *testing.T) {
	df, _, visits := newVisits()
	shares := dataflow.Map(visits, share).Retry(dataflow.Retries{Attempts: 2})
	dataflow.Failed[string](shares)
	dataflow.Failed[visit](visits)
	expectMistakes(t, df, "only MapAsync can retry", "but Failed asks for string", "only the results of Map")
}
