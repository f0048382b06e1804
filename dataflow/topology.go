// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file runs a dataflow, in this process or on a cluster.

import (
	"context"
	"io"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/host"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/worker/local"
)

// Topology builds the dataflow and returns it as a topology for program.Main, which reports any mistakes. The program then runs the
// dataflow in its own process with --run, and "gust submit" sends it to a cluster. There each stage is a component.
//
// A cluster starts the program again for each worker, without the submitter's arguments, environment or files, and it must build the
// same dataflow there. The key topology.environment in [Dataflow.Conf] sets variables for the workers.
//
// A job that is killed and then submitted again under the same name continues from its last checkpoint, even with a new build. Operators
// find their state by name. The submit is refused if one is missing and not listed in [Dataflow.Removed], if the type of its state has
// changed, or if its number of tasks has changed without "gust state rescale".
func (df *Dataflow) Topology() *component.Topology {
	t := df.job().Topology(df.name, df.Workers)
	for key, value := range df.Conf {
		t.Set(key, value)
	}
	return t
}

// RunOptions configures [Dataflow.Run]. The zero value is valid.
type RunOptions struct {
	// StateDir keeps the checkpoints, and a later run with the same directory continues from the last one. If it is empty, the run
	// starts from the beginning, and its checkpoints are deleted when it ends.
	StateDir string
	// Progress, if not nil, receives a line with the numbers of records every few seconds.
	Progress io.Writer
	// Log, if not nil, receives the log of the engine and the connectors.
	Log *zap.Logger
}

// Run runs the dataflow in this process, with one replica. It returns nil when all sources have ended and the sinks have committed their
// output. When ctx ends first, it takes a last checkpoint and then returns nil too; windows that are still open do not fire. It
// returns an error if that checkpoint takes longer than [Dataflow.CheckpointTimeout].
//
// Unlike a cluster, Run does not try again after an operator's error, but returns it.
func (df *Dataflow) Run(ctx context.Context, o RunOptions) error {
	_, err := df.job().Run(ctx, local.Options{StateDir: o.StateDir, Log: o.Log}, o.Progress, nil)
	return err
}

func (df *Dataflow) job() *host.Job {
	g, err := df.build()
	return &host.Job{Graph: g, Err: err, LocalOnly: df.checkForCluster(), Conf: df.Conf}
}
