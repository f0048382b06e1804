// SPDX-License-Identifier: Apache-2.0

// This file keeps a cut or a load alive. Supervisors drop those whose client has gone.

package relay

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// keepEvery is the interval between a client's signs of life.
	keepEvery = 10 * time.Second
	// nodesAtOnce limits how many supervisors a client addresses in parallel.
	nodesAtOnce = 8
	// closeTimeout limits the cleanup after a cut or a load, which supervisors would otherwise do later.
	closeTimeout = 10 * time.Second
)

// Keep returns the operation that tells a supervisor that the cut or load with an id is still in use. It ignores an unknown id.
func Keep() Op[string, struct{}] { return Op[string, struct{}]{Name: "keep"} }

// End returns the operation that makes a supervisor forget a cut.
func End() Op[string, struct{}] { return Op[string, struct{}]{Name: "end"} }

// tell asks each node for an operation whose failure does not matter.
func tell(ctx context.Context, op Op[string, struct{}], c Caller, scope Scope, nodes []string, id string) {
	var group errgroup.Group
	group.SetLimit(nodesAtOnce)
	for _, node := range nodes {
		group.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, closeTimeout)
			defer cancel()
			_, err := op.Ask(ctx, c, scope, node, id)
			return err
		})
	}
	_ = group.Wait() // the next call that matters reports a lost supervisor
}

// keepAlive sends signs of life until stop is called.
func keepAlive(ctx context.Context, c Caller, scope Scope, nodes []string, id string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for clock.Wait(ctx, keepEvery) == nil {
			tell(ctx, Keep(), c, scope, nodes, id)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
