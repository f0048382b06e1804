// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the dataflows under test.

//testrun:divide

package placement

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/bridge"
	"github.com/gust-stream/gust/dataflow/redis"
	"github.com/gust-stream/gust/multilang/component"
)

func TestMain(m *testing.M) {
	rig.Serve(build)
	m.Run()
}

// The settings of a job. With a Redis server it has two replicas, and with a script it consists of a spout and a bolt in Python.
const (
	dirSetting, startSetting, redisSetting, scriptSetting = "DIR", "START", "REDIS", "SCRIPT"
	// finishFile, in the job's directory, releases all remaining records.
	finishFile = "finish"
)

// Each split has a record for each millisecond. Short windows fire all the time, and the long one only at the end.
const (
	splits, perSplit, keys  = 2, 600_000, 4
	shortWindow, longWindow = 50 * time.Millisecond, time.Hour
)

type event struct {
	Key   int
	Value int64
}

type result = dataflow.Result[int, int64]

// eventAt returns a record whose value is so irregular that no mix of losses and repeats goes unnoticed in a sum.
func eventAt(split int, index int64) event {
	mixed := (uint64(index)*splits + uint64(split) + 1) * 0x9e3779b97f4a7c15
	return event{Key: int(mixed >> 40 % keys), Value: int64(mixed >> 44)}
}

func build() *dataflow.Dataflow {
	df, dir := dataflow.New("sums"), rig.Setting(dirSetting)
	if script := rig.Setting(scriptSetting); script != "" {
		spout := bridge.ShellSpout([]string{"python3", script, "spout", dir}, []string{"n"}, func(t *component.Tuple) (int64, error) { return component.Int(t, "n") })
		bolt := bridge.ShellBolt([]string{"python3", script, "bolt", dir}, []string{"n"}, func(n int64) []any { return []any{n} })
		dataflow.To(dataflow.Map(dataflow.From(df, "numbers", spout), func(n int64) int64 { return -n }).Named("negate"), "store", bolt)
		return df
	}
	// Without periodic checkpoints, any rollback repeats results.
	df.KeyGroups, df.CheckpointInterval = 6, time.Hour
	start, _ := strconv.ParseInt(rig.Setting(startSetting), 10, 64)
	events := dataflow.From(df, "events", clocked{dir, start}, dataflow.OutOfOrderness(0))
	keyed, sum := dataflow.KeyBy(events, func(e event) int { return e.Key }), dataflow.Sum(func(e event) int64 { return e.Value })
	results := dataflow.Union(dataflow.Aggregate(keyed, "short", dataflow.Tumbling(shortWindow), sum), dataflow.Aggregate(keyed, "long", dataflow.Tumbling(longWindow), sum))
	dataflow.To(results, "journal", journal{dir})
	if address := rig.Setting(redisSetting); address != "" {
		df.Replicas, df.CheckpointInterval = 2, 200*time.Millisecond
		dataflow.To(results, "redis", redis.Sink(redis.Server{Address: address}, "sums", result.ID, dataflow.JSON[result](), redis.AppendTo("results")))
	}
	return df
}

// clocked is a replayable source whose records become available as the time since start passes, or when its directory has finishFile.
type clocked struct {
	dir   string
	start int64
}

func (clocked) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "clocked", Tasks: splits, Timestamps: true}, nil
}

func (clocked) Splits(context.Context) ([]dataflow.Split, error) {
	return []dataflow.Split{{ID: "0"}, {ID: "1", Number: 1}}, nil
}

func (c clocked) Open(context.Context, dataflow.Task) (dataflow.Reader[event], error) { return c, nil }
func (clocked) Close() error                                                          { return nil }

func (c clocked) Assign(split dataflow.Split, position []byte) (dataflow.SplitReader[event], error) {
	next, _ := binary.Varint(position) // 0 if there is none
	return &clockedSplit{c, int(split.Number), next}, nil
}

type clockedSplit struct {
	clocked
	split int
	next  int64
}

func (s *clockedSplit) Read(out *dataflow.Output[event]) error {
	const step = 10
	end := min(s.next+int64(out.Room()), perSplit)
	if _, err := os.Stat(filepath.Join(s.dir, finishFile)); err != nil {
		end = min(end, (time.Now().UnixMilli()-s.start)/step*step, perSplit-1)
		out.RetryAfter(step * time.Millisecond)
	}
	for ; s.next < end; s.next++ {
		out.EmitAt(eventAt(s.split, s.next), time.UnixMilli(s.next))
	}
	if s.next == perSplit {
		out.End()
	}
	return nil
}

func (s *clockedSplit) Position() ([]byte, error) { return binary.AppendVarint(nil, s.next), nil }

// journal is a sink that writes at once. It appends each result to the file of its replica, with the time of writing.
type journal struct{ dir string }

func journalPath(dir string, replica int) string {
	return filepath.Join(dir, fmt.Sprint("replica-", replica))
}

func (journal) Describe() (dataflow.SinkInfo, error) { return dataflow.SinkInfo{Kind: "journal"}, nil }

func (j journal) Open(_ context.Context, task dataflow.Task, _ []byte) (dataflow.Writer[result], error) {
	file, err := os.OpenFile(journalPath(j.dir, task.Replica), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	return journalWriter{file}, err
}

type journalWriter struct{ file *os.File }

func (w journalWriter) Write(results []result, _ []int64) error {
	var lines bytes.Buffer
	for _, r := range results {
		fmt.Fprintln(&lines, r.ID(), r.Value, r.End.UnixMilli(), time.Now().UnixMilli())
	}
	_, err := w.file.Write(lines.Bytes())
	return err
}

func (journalWriter) Flush() error   { return nil }
func (w journalWriter) Close() error { return w.file.Close() }
