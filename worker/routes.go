// SPDX-License-Identifier: Apache-2.0

package worker

// This file tells Nimbus what tasks that may be copied have measured, and them what it has decided.

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/scaleout"
	"github.com/gust-stream/gust/worker/executor"
)

// routing is an Engine whose tasks can be copied.
type routing interface {
	SetRoutes(routes scaleout.Routes)
	Measures() []scaleout.Measure
}

var _ routing = (*node)(nil)

// followRoutes does so until ctx ends, and nothing in a topology that declares no copies.
func (w *Worker) followRoutes(ctx context.Context) error {
	engine, ok := w.engine.(routing)
	if !ok || !slices.ContainsFunc(w.plan.tasks, func(id string) bool { return topology.Original(w.plan.system, id) != id }) {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return w.cluster.WatchRoutes(ctx, w.args.TopologyID, engine.SetRoutes) })
	trouble := failurelog.NewPrompt(w.log, "scale-out measurements could not be written", "scale-out measurements are written again")
	every(ctx, executor.MeasureEvery, nil, func() {
		if measures := engine.Measures(); measures != nil {
			call, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			trouble.Report(ended(w.cluster.SetMeasures(call, w.args.TopologyID, w.args.SupervisorID, w.args.Port, measures)))
		}
	})
	return ended(group.Wait())
}
