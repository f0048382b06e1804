// SPDX-License-Identifier: Apache-2.0

// This file has what exports, imports and verifications share: their options, their progress and their workers.

package backup

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/internal/state/relay"
)

// workers is how many states, and how many files, are transferred at once.
const workers = 4

// Options are the settings of an export, an import or a verification. The zero value works.
type Options struct {
	// BytesPerSecond limits the rate at which states are transferred. 0 is no limit.
	BytesPerSecond int
	// Progress, if set, counts the work.
	Progress *Progress
	// Warn, if set, is told of what does not stop the work. It may be called concurrently.
	Warn func(string)
}

// Progress counts the bytes of the states. Total is an estimate.
type Progress struct{ Done, Total atomic.Int64 }

func (o *Options) warn(text string) {
	if o.Warn != nil {
		o.Warn(text)
	}
}

// meter returns the function that counts a record, and waits as the rate limit requires.
func (o *Options) meter(states []State) func(context.Context, relay.Record) error {
	progress := o.Progress
	if progress == nil {
		progress = &Progress{}
	}
	for i := range states {
		progress.Total.Add(int64(states[i].Bytes))
	}
	limit := rate.NewLimiter(rate.Limit(o.BytesPerSecond), relay.MaxBody)
	return func(ctx context.Context, r relay.Record) (err error) {
		progress.Done.Add(int64(len(r.Data)))
		for rest := len(r.Data); o.BytesPerSecond > 0 && rest > 0 && err == nil; rest -= relay.MaxBody {
			err = limit.WaitN(ctx, min(rest, relay.MaxBody))
		}
		return err
	}
}

// inParallel runs the workers, which take the indexes below count from next. The first error stops all of them.
func inParallel(ctx context.Context, count int, work func(ctx context.Context, next func() (int, bool)) error) error {
	var taken atomic.Int64
	next := func() (int, bool) {
		i := int(taken.Add(1)) - 1
		return i, i < count
	}
	group, ctx := errgroup.WithContext(ctx)
	for range min(workers, count) {
		group.Go(func() error { return work(ctx, next) })
	}
	return group.Wait()
}
