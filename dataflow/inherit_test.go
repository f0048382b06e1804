// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests whose progress a source task follows when it has nothing to read.

import (
	"context"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
)

// partitioned is a source with two tasks, and a split for each input.
type partitioned struct {
	inputs   []*dataflowtest.Input[visit]
	discover time.Duration
}

func newPartitioned(splits int, discovers bool) *partitioned {
	p := new(partitioned)
	for range splits {
		p.inputs = append(p.inputs, dataflowtest.NewInput[visit]())
	}
	if discovers {
		p.discover = 1000 * time.Hour
	}
	return p
}

func (p *partitioned) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "partitioned", Tasks: 2, Marks: true, Discover: p.discover}, nil
}

func (p *partitioned) Splits(context.Context) (splits []dataflow.Split, _ error) {
	for i := range p.inputs {
		splits = append(splits, dataflow.Split{ID: string(rune('a' + i)), Number: uint64(i)})
	}
	return splits, nil
}

func (p *partitioned) Open(context.Context, dataflow.Task) (dataflow.Reader[visit], error) {
	return p, nil
}
func (p *partitioned) Close() error { return nil }

func (p *partitioned) Assign(split dataflow.Split, position []byte) (dataflow.SplitReader[visit], error) {
	reader, err := p.inputs[split.Number].Open(context.Background(), dataflow.Task{})
	if err != nil {
		return nil, err
	}
	return reader.Assign(split, position)
}

func countVisits(s dataflow.Stream[visit]) *dataflowtest.Output[string] {
	return collectResults(dataflow.Aggregate(dataflow.KeyBy(s, userOf), "n", dataflow.Tumbling(time.Second), dataflow.Count[visit]()))
}

func TestATaskWithoutSplitsFollowsOnlyItsOwnSource(t *testing.T) {
	df, _, silent := newVisits()
	dataflow.Discard(silent)
	topic := newPartitioned(1, true)
	out := countVisits(dataflow.From(df, "topic", topic))
	job := dataflowtest.Start(t, df)
	topic.inputs[0].SendAt(second(1), visit{User: "ann"})
	topic.inputs[0].Mark(second(2))
	job.Drain()
	expectTexts(t, out, "n/1000-2000/ann 1")
}

func TestASourceWithoutSplitsFollowsOthersOnlyAfterIdleAfter(t *testing.T) {
	for _, options := range [][]dataflow.Option{nil, {dataflow.IdleAfter(time.Minute)}} {
		df, live, visits := newVisits()
		out := countVisits(dataflow.Union(visits, dataflow.From(df, "directory", newPartitioned(0, true), options...)))
		job := dataflowtest.Start(t, df)
		live.SendAt(second(1), visit{User: "ann"})
		live.Mark(second(2))
		job.Advance(59 * time.Second)
		expectTexts(t, out)
		if job.Advance(time.Second); options == nil {
			expectTexts(t, out)
		} else {
			expectTexts(t, out, "n/1000-2000/ann 1")
		}
	}
}

func TestAnIdleSourceIgnoresUnrelatedSources(t *testing.T) {
	df, other, unrelated := newVisits()
	dataflow.Discard(unrelated)
	topic := newPartitioned(1, false)
	out := countVisits(dataflow.From(df, "topic", topic, dataflow.IdleAfter(time.Minute)))
	job := dataflowtest.Start(t, df)
	other.Mark(second(1000))
	job.Advance(time.Hour)
	topic.inputs[0].SendAt(second(1), visit{User: "ann"})
	topic.inputs[0].End()
	job.Drain()
	expectTexts(t, out, "n/1000-2000/ann 1")
}

func TestAnIdleSplitFollowsOneThatHasEnded(t *testing.T) {
	df, topic := dataflow.New("test"), newPartitioned(2, false)
	out := countVisits(dataflow.From(df, "topic", topic, dataflow.IdleAfter(time.Minute), dataflow.OutOfOrderness(0)))
	job := dataflowtest.Start(t, df)
	topic.inputs[0].SendAt(second(1), visit{User: "ann"})
	topic.inputs[0].SendAt(second(5), visit{User: "bob"})
	topic.inputs[0].End()
	job.Drain()
	job.Restart()
	job.Advance(time.Minute)
	expectTexts(t, out, "n/1000-2000/ann 1")
}
