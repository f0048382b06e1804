// SPDX-License-Identifier: Apache-2.0

package ambient

// This file puts a worker's description into a context, and takes it out.

import (
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// Worker describes the process that runs a task. All its fields are empty in a test.
type Worker struct {
	// Topology is the topology's id, and Conf is its configuration.
	Topology string
	Conf     config.Conf
	// Origin distinguishes this job from others with the same name. A restart of the process does not change it.
	Origin string
	// Home identifies the place of the job's state, and differs for a copy of it. Load changes with each import. Either may be empty.
	Home, Load string
	// Resources is the directory in which child processes run, and Pids the one in which they note their process ids.
	Resources, Pids string
	// KillWait is the time between asking a child process to end and killing it. If it is 0, the conf decides.
	KillWait time.Duration
	// Report, if not nil, shows an error as that of the task, without stopping anything.
	Report func(error)
}

type key struct{}

// From returns the worker that has opened a source or a sink with ctx.
func From(ctx context.Context) Worker {
	w, _ := ctx.Value(key{}).(Worker)
	return w
}

// Surround returns a copy of g whose sources and sinks are opened with w in their context. report, if not nil, provides w.Report.
func Surround(g *graph.Graph, w Worker, report func(stage, task int, err error)) *graph.Graph {
	surrounded := *g
	surrounded.Stages = slices.Clone(g.Stages)
	for i := range g.Stages {
		if stage := &g.Stages[i]; stage.Kind != graph.Keyed {
			surrounded.Stages[i].New = func(c graph.Context) graph.Operator {
				o, task := &operator{stage.New(c), w}, c.Task()
				if report != nil {
					o.worker.Report = func(err error) { report(task.Stage, task.Index, err) }
				}
				return o
			}
		}
	}
	return &surrounded
}

type operator struct {
	graph.Operator
	worker Worker
}

func (o *operator) Open(ctx context.Context) error {
	return o.Operator.Open(context.WithValue(ctx, key{}, o.worker))
}
