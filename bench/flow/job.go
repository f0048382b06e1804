// SPDX-License-Identifier: Apache-2.0

package flow

// This file defines the job that runs on a cluster. It communicates with the benchmark through files in one directory: each source
// creates a file when it is ready, the benchmark then writes the time at which they all start, and the sink records its results' arrival.

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/examples/ysb/ads"
	"github.com/gust-stream/gust/internal/disk/atomicfile"
)

// Variable is the environment variable that passes a [Job] to its program, as JSON.
const Variable = "GUST_BENCH_FLOW"

// windowMillis is the benchmark's usual window.
const windowMillis = 10_000

// Job is the Yahoo Streaming Benchmark with settings.
type Job struct {
	// Dir is the directory for the files.
	Dir                        string
	Workers, Replicas, Sources int
	// Each is the number of events of each source.
	Each, Keys int64
	// Pace is the number of events of each source in a millisecond of the clock. With 0 the sources run at full speed.
	Pace int64
	// Punctual wakes a paced source at the start of each millisecond, as parkNanos wakes Flink's source. Otherwise Go's timers wake it,
	// which are up to a millisecond late in an idle process.
	Punctual bool
	// Window is 10 s if it is 0.
	Window time.Duration
}

func (j Job) workload() *ads.Workload {
	w := ads.New(j.Keys)
	if w.Sources = j.Sources; j.Pace > 0 {
		w.PerMilli = j.Pace
	}
	return w
}

// Dataflow builds the job.
func (j Job) Dataflow() (*dataflow.Dataflow, error) {
	text, err := json.Marshal(j)
	if err != nil {
		return nil, fmt.Errorf("encode the job: %w", err)
	}
	df, w := dataflow.New("ysb"), j.workload()
	df.Workers = j.Workers
	df.Replicas = j.Replicas
	df.Conf[config.TopologyEnvironment] = map[string]any{Variable: string(text)}
	if j.Window == 0 {
		j.Window = windowMillis * time.Millisecond
	}
	events := dataflow.From(df, "events", source{j, w}, dataflow.OutOfOrderness(0))
	dataflow.To(w.Count(events, j.Window), "out", sink{j, j.Dir})
	return df, nil
}

// Total returns what the values of all results add up to.
func (j Job) Total() (total int64) {
	w := j.workload()
	count := j.Each
	if w.ByUser() {
		return count * int64(j.Sources)
	}
	events, times := make([]ads.Event, ads.PoolSize), make([]int64, ads.PoolSize)
	for source := range j.Sources {
		w.Fill(source, 0, events, times)
		for i, e := range events {
			if e.Type == ads.View {
				total += (count + int64(ads.PoolSize-1-i)) / ads.PoolSize
			}
		}
	}
	return total
}

func (j Job) readyFile(replica, source int) string {
	return filepath.Join(j.Dir, fmt.Sprintf("ready-%d-%d", replica, source))
}

// Ready reports whether all sources wait for Start.
func (j Job) Ready() bool {
	for i := range j.Replicas * j.Sources {
		if _, err := os.Stat(j.readyFile(i/j.Sources, i%j.Sources)); err != nil {
			return false
		}
	}
	return true
}

// Start lets the sources begin, and returns the moment that corresponds to the event time 0.
func (j Job) Start() (origin time.Time, err error) {
	origin = time.UnixMilli(time.Now().UnixMilli() + 300)
	path := filepath.Join(j.Dir, "origin")
	return origin, atomicfile.Write(path, path+".new", 0o644, strconv.AppendInt(nil, origin.UnixMilli(), 10))
}

// origin returns the result of Start, or zero if that has not been called.
func (j Job) origin() (time.Time, error) {
	text, err := os.ReadFile(filepath.Join(j.Dir, "origin"))
	if errors.Is(err, os.ErrNotExist) {
		return time.Time{}, nil
	}
	millis, parseErr := strconv.ParseInt(string(text), 10, 64)
	return time.UnixMilli(millis), errors.Join(err, parseErr)
}

// LargeVariable is the environment variable that holds a largeflow.Job as JSON.
const LargeVariable = "GUST_BENCH_LARGE_JOB"
