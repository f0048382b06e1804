// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file runs the goroutines that belong to an operator.

import (
	"context"
	"sync"
)

// background owns the goroutines that an operator starts between its Open and its Close.
type background struct {
	ctx     context.Context //nolint:containedctx // it lasts as long as the operator
	cancel  context.CancelFunc
	running sync.WaitGroup
}

func (b *background) open(ctx context.Context) { b.ctx, b.cancel = context.WithCancel(ctx) }

func (b *background) start(run func(ctx context.Context)) { b.running.Go(func() { run(b.ctx) }) }

// close interrupts the goroutines and waits for them. It may be called without open.
func (b *background) close() {
	if b.cancel != nil {
		b.cancel()
	}
	b.running.Wait()
}
