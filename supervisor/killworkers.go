// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file kills the workers of a machine from outside its supervisor.

import (
	"context"
	"errors"
	"slices"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/supervisor/container"
)

// KilledWorker is a worker process that KillWorkers has ended.
type KilledWorker struct {
	ID  string `json:"id"`
	Pid int    `json:"pid"`
}

// KillWorkers ends every worker of cfg's storm.local.dir with its child processes, whether gust's supervisor or Storm's started it. It
// changes no file: a supervisor that runs starts the workers again, and one that starts later removes what they have left.
func KillWorkers(ctx context.Context, cfg Config) ([]KilledWorker, error) {
	launcher := container.New(container.Config{Layout: cfg.Layout, Users: cfg.Users}, zap.NewNop())
	ids, err := launcher.ListWorkers()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, cfg.Slot.KillGrace+cfg.Slot.KillRetry)
	defer cancel()
	killed, errs := make([]KilledWorker, len(ids)), make([]error, len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() {
			w, err := launcher.Adopt(id)
			if err == nil {
				err = w.Kill(ctx, cfg.Slot.KillGrace)
			}
			if errs[i] = err; err == nil {
				killed[i] = KilledWorker{ID: id, Pid: w.Pid()}
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(killed, func(w KilledWorker) bool { return w.Pid == 0 }), errors.Join(errs...)
}
