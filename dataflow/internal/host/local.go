// SPDX-License-Identifier: Apache-2.0

package host

// This file runs all tasks of a dataflow in this process.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow/internal/ambient"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/internal/state/embedded"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/worker/executor"
	"github.com/gust-stream/gust/worker/local"
)

// alone is the name of the only worker.
const alone = "local"

// Run runs one replica of the dataflow until all its sources have ended, an operator fails, ctx ends or o.For has passed. In the last two
// cases it takes a last checkpoint. Of the options it also uses StateDir and Log. It writes a line to progress now and then, and a table
// to summary at the end. Both may be nil.
func (j *Job) Run(ctx context.Context, o local.Options, progress, summary io.Writer) (sum local.Summary, err error) {
	if j.Err != nil {
		return sum, j.Err
	}
	g, log := j.Graph, cmp.Or(o.Log, zap.NewNop())
	here := ambient.Worker{Conf: config.Normalize(j.Conf), Resources: o.Resources}
	if here.Origin, err = localOrigin(o.StateDir); err != nil {
		return sum, err
	}
	server, err := embedded.Start(ctx, o.StateDir, log)
	if err != nil {
		return sum, err
	}
	defer func() { err = errors.Join(err, server.Stop()) }()
	here.Home = localHome(o.StateDir)
	abandoned, err := abandonedStates(g, server.Store().Namespaces())
	if err != nil {
		return sum, fmt.Errorf("cannot continue from the checkpoint in %s: %w", o.StateDir, err)
	}
	e := engine.New(engine.Config{
		Graph: ambient.Surround(g, here, nil),
		Name:  g.Name, Self: alone, Log: log, Stores: &stores{graph: g, socket: server.Socket(), name: g.Name, log: log},
	})
	if err := e.SetPlacement(engine.Alone(g, alone)); err != nil {
		return sum, err
	}
	began := time.Now()
	err = runWatched(ctx, g, e, o.For, progress)
	stats := e.Stats()
	r := newReport(g, stats, time.Since(began))
	if err == nil {
		r.complete = stats.Reason == ""
		r.stopped = !r.complete
	}
	if r.checkpoint > 0 { // no task refers to the abandoned states any more
		for _, name := range abandoned {
			err = errors.Join(err, server.Store().Remove(context.WithoutCancel(ctx), name))
		}
	}
	if summary != nil && (err == nil || r.read > 0) {
		err = errors.Join(err, r.summarize(summary, o.StateDir))
	}
	sum = local.Summary{Ran: r.ran, Components: map[string]executor.Counts{}}
	for i, s := range r.stages {
		sum.Components[g.Stages[i].Name] = executor.Counts{Executed: s.In, Emitted: s.Out}
	}
	return sum, err
}

// runWatched runs the engine for at most length, unless that is 0, and writes its progress.
func runWatched(ctx context.Context, g *graph.Graph, e *engine.Engine, length time.Duration, progress io.Writer) error {
	var watching sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if length > 0 {
		defer time.AfterFunc(length, cancel).Stop()
	}
	ended := make(chan struct{})
	if progress != nil {
		watching.Go(func() { watch(ctx.Done(), ended, g, e, progress) })
	}
	err := runUntil(ctx, e, g.Timeout)
	close(ended)
	watching.Wait()
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("stopped without a last checkpoint, so a run that continues reads the records since the previous one again: %w", err)
	}
	return err
}

// abandonedStates returns the saved states of the stages that the graph has declared as removed. It refuses a graph that lacks any other
// stage. The engine cannot see that if no stage has kept its name.
func abandonedStates(g *graph.Graph, saved []shard.Info) (abandoned []stateapi.Name, err error) {
	for _, s := range saved {
		switch {
		case s.Topology != g.Name || s.Encoder != stateapi.DataflowEncoder:
		case slices.Contains(g.Removed, s.Component):
			abandoned = append(abandoned, s.Name)
		case s.Commit > 0 && !slices.ContainsFunc(g.Stages, func(stage graph.Stage) bool { return stage.Name == s.Component }):
			return nil, fmt.Errorf("operator %q has state and is missing from this build; keep its name, or list it in Dataflow.Removed", s.Component)
		}
	}
	return abandoned, nil
}
