// SPDX-License-Identifier: Apache-2.0

// This file has the demo's dataflow. Every site generates page views, and the last one counts them all.

package sitesdemo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/program"
)

// variable is the environment variable that makes the gust binary the dataflow's program. It has a Job as JSON.
const variable = "GUST_DEMO_DATAFLOW"

const (
	// Each site has perMilli views in a millisecond, of pages different pages.
	perMilli, pages = 10, 20
	window          = 2 * time.Second
)

// Job describes the dataflow.
type Job struct {
	Name  string
	Sites []string
	// Results is the file to which the sink appends a line for each count.
	Results string
	// Origin is the time of the first view, in milliseconds since 1970. It is the start of a window.
	Origin int64
}

// NewJob returns a job whose views begin now.
func NewJob(name string, sites []string, results string) Job {
	return Job{Name: name, Sites: sites, Results: results, Origin: time.Now().UnixMilli() / window.Milliseconds() * window.Milliseconds()}
}

// Serve acts as the dataflow's program if this process was started as that, and reports whether it was.
func Serve() bool {
	var j Job
	if json.Unmarshal([]byte(os.Getenv(variable)), &j) != nil {
		return false
	}
	df := j.dataflow()
	df.Conf[config.TopologyEnvironment] = map[string]any{variable: os.Getenv(variable)}
	program.Main(df.Topology())
	return true
}

// Topology returns the job as "gust submit" would read it.
func (j Job) Topology(ctx context.Context) (_ *submit.Topology, err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the gust binary: %w", err)
	}
	text, err := json.Marshal(j)
	if err := errors.Join(err, os.Setenv(variable, string(text))); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.Unsetenv(variable)) }()
	return (&submit.Source{File: self}).Read(ctx, nil)
}

func (j Job) hub() string { return j.Sites[len(j.Sites)-1] }

func (j Job) dataflow() *dataflow.Dataflow {
	df := dataflow.New(j.Name)
	df.KeyGroups, df.Conf[config.ExecutorMetricsFrequencySecs] = 2, 1
	all := dataflow.FromSites(df, "views", j.Sites, func(string) dataflow.Source[int64] { return views{j.Origin} }, dataflow.OutOfOrderness(0))
	byPage := dataflow.KeyBy(all, func(page int64) int64 { return page })
	counts := dataflow.Aggregate(byPage, "count", dataflow.Tumbling(window), dataflow.Count[int64]())
	dataflow.To(counts, "out", dataflow.Func(j.write), dataflow.InSite(j.hub()))
	return df
}

// write appends a count with the time of its arrival.
func (j Job) write(r dataflow.Result[int64, int64]) error {
	file, err := os.OpenFile(j.Results, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, r.End.UnixMilli(), r.Key, r.Value, time.Now().UnixMilli())
	return errors.Join(err, file.Close())
}

// views is a source that follows the clock from an origin on, and its own reader.
type views struct{ origin int64 }

func (views) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "demo", Tasks: 1, Timestamps: true}, nil
}

func (views) Splits(context.Context) ([]dataflow.Split, error) {
	return []dataflow.Split{{ID: "all"}}, nil
}

func (v views) Open(context.Context, dataflow.Task) (dataflow.Reader[int64], error) { return v, nil }

func (views) Close() error { return nil }

func (v views) Assign(_ dataflow.Split, position []byte) (_ dataflow.SplitReader[int64], err error) {
	r := &viewing{origin: v.origin}
	if position != nil {
		r.next, err = strconv.ParseInt(string(position), 10, 64)
	}
	return r, err
}

type viewing struct{ origin, next int64 }

func (r *viewing) Read(out *dataflow.Output[int64]) error {
	for due := (time.Now().UnixMilli() - r.origin) / 20 * 20 * perMilli; r.next < due && out.Room() > 0; r.next++ {
		out.EmitAt(r.next%pages, time.UnixMilli(r.origin+r.next/perMilli))
	}
	out.RetryAfter(20 * time.Millisecond)
	return nil
}

func (r *viewing) Position() ([]byte, error) { return strconv.AppendInt(nil, r.next, 10), nil }
