// SPDX-License-Identifier: Apache-2.0

// Running downloads in the background, so that a slow one delays neither the rounds nor the other blobs.

package blobsync

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// fetchers is how many small blobs are downloaded at once, and also how many large ones.
	fetchers = 4
	// largeBlob is the size, in bytes, from which a blob waits only for other large ones.
	largeBlob = 32 << 20
	// downloadWait is how long a round waits for its downloads.
	downloadWait = time.Second
)

// downloads runs at most one download of each blob. It is safe for concurrent use.
type downloads struct {
	// small and large are semaphores.
	small, large chan struct{}
	// ended is called after each download that has outlasted its round.
	ended   func()
	running sync.WaitGroup

	mu sync.Mutex // guards the remaining fields
	// active has the function that cancels each download, by key.
	active map[string]context.CancelFunc
	// faults holds the errors that run has not returned yet.
	faults []error
}

// job downloads one blob.
type job struct {
	key   string
	large bool
	fetch func(ctx context.Context) error
}

func newDownloads(ended func()) *downloads {
	return &downloads{
		small: make(chan struct{}, fetchers), large: make(chan struct{}, fetchers), ended: ended, active: map[string]context.CancelFunc{},
	}
}

// run starts the jobs whose blobs are not being downloaded yet, and waits for them for downloadWait at most. They go on until they end,
// or until interrupt is called. It returns the first error among the downloads that have ended since the last call.
func (d *downloads) run(ctx context.Context, jobs []job) error {
	waiting, stopWaiting := context.WithTimeout(ctx, downloadWait)
	defer stopWaiting()
	var started []chan struct{}
	for _, j := range jobs {
		if done := d.start(waiting, j); done != nil {
			started = append(started, done)
		}
	}
	for _, done := range started {
		select {
		case <-done:
		case <-waiting.Done():
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	var first error
	if len(d.faults) > 0 {
		first = d.faults[0]
	}
	d.faults = nil
	return first
}

// start returns a channel that is closed when the job has ended, or nil if it was not started. waiting lasts as long as its round waits.
func (d *downloads) start(waiting context.Context, j job) chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.active[j.key] != nil || errors.Is(waiting.Err(), context.Canceled) {
		return nil
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(waiting))
	d.active[j.key] = cancel
	done := make(chan struct{})
	d.running.Go(func() {
		defer close(done)
		defer cancel()
		err := d.inTurn(ctx, j)
		d.mu.Lock()
		delete(d.active, j.key)
		if err != nil && ctx.Err() == nil {
			d.faults = append(d.faults, err)
		}
		d.mu.Unlock()
		if waiting.Err() != nil {
			d.ended()
		}
	})
	return done
}

func (d *downloads) inTurn(ctx context.Context, j job) error {
	turns := d.small
	if j.large {
		turns = d.large
	}
	select {
	case turns <- struct{}{}:
		defer func() { <-turns }()
		return j.fetch(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// interrupt cancels all downloads.
func (d *downloads) interrupt() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, cancel := range d.active {
		cancel()
	}
}

// stop cancels all downloads, and waits until they have ended. No call of run may be in progress.
func (d *downloads) stop() {
	d.interrupt()
	d.running.Wait()
}
