// SPDX-License-Identifier: Apache-2.0

// This file answers the supervisor's requests for samples of tuples.

package worker

import (
	"context"
	"os"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/control/tap"
)

// serveTaps opens a tap for each request, until ctx ends. asked announces requests.
func (w *Worker) serveTaps(ctx context.Context, asked <-chan os.Signal) {
	dir := tap.DirOf(w.layout.Worker(w.args.WorkerID))
	if err := dir.Serve(); err != nil {
		w.log.Warn("this worker cannot be tapped", zap.Error(err))
		return
	}
	var open sync.WaitGroup
	defer open.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-asked:
		}
		queries, err := dir.Take()
		if err != nil {
			w.log.Warn("cannot read the requests for taps", zap.Error(err))
		}
		for id, q := range queries {
			open.Go(func() {
				if err := dir.Answer(id, w.taps.Collect(ctx, q)); err != nil {
					w.log.Warn("cannot answer a tap", zap.Error(err))
				}
			})
		}
	}
}
