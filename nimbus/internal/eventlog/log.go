// SPDX-License-Identifier: Apache-2.0

// The queue of events, and the loop that writes it to the cluster state.

package eventlog

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// Store is the part of the cluster state that holds the events.
type Store interface {
	AddEvents(ctx context.Context, events []cluster.Event) error
}

// Log queues events in memory. Run writes them, so that no decision waits for the cluster state. It is safe for concurrent use.
type Log struct {
	store Store
	log   *zap.Logger
	wake  chan struct{}
	// written counts the events that are in the cluster state.
	written atomic.Uint64

	mu sync.Mutex
	// queued holds the events that Run has not taken yet. It is guarded by mu.
	queued []cluster.Event
}

// New returns an empty Log. It starts nothing.
func New(state Store, log *zap.Logger) *Log {
	return &Log{store: state, log: log, wake: make(chan struct{}, 1)}
}

// Add queues an event and sets its time to now.
func (e *Log) Add(event cluster.Event) {
	e.queue(event)
	e.wakeUp()
}

// routinePause is how long a routine event may wait for others.
const routinePause = time.Second

// AddRoutine is like Add for events that can come by the hundred, such as those of submits, which frequent writes would slow down.
func (e *Log) AddRoutine(event cluster.Event) {
	if first := e.queue(event); first {
		time.AfterFunc(routinePause, e.wakeUp)
	}
}

func (e *Log) queue(event cluster.Event) (first bool) {
	event.Time = time.Now().UnixMilli()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.queued = append(e.queued, event)
	return len(e.queued) == 1
}

func (e *Log) wakeUp() {
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

// Written returns the number of events that this process has stored.
func (e *Log) Written() uint64 { return e.written.Load() }

func (e *Log) take() []cluster.Event {
	e.mu.Lock()
	defer e.mu.Unlock()
	noted := e.queued
	e.queued = nil
	return noted
}

// Run writes the queued events until ctx ends, and then writes the remaining ones. While writes fail, it keeps only the newest
// events.
func (e *Log) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), e.write(ctx, e.take()))
		case <-e.wake:
		}
		waiting := e.take()
		for tries := 0; len(waiting) > 0; tries++ {
			err := e.write(ctx, waiting)
			if err == nil {
				e.written.Add(uint64(len(waiting)))
				break
			}
			if errors.Is(err, cluster.ErrFenced) {
				e.log.Warn("dropping events, because this nimbus is no longer the leader", zap.Int("events", len(waiting)))
				break
			}
			if tries == 0 {
				e.log.Warn("cannot store events; retrying", zap.Error(err))
			}
			if err := clock.Wait(ctx, writeRetry); err != nil {
				return err
			}
			waiting = append(waiting, e.take()...)
			waiting = waiting[max(0, len(waiting)-cluster.MaxEvents):]
		}
		_ = clock.Wait(ctx, writePause) // the end of ctx is seen above
	}
}

// writePause lets a burst of events go into one write. Each write replaces the whole list, and submits queue behind it for the disk.
const writePause = 100 * time.Millisecond

// writeRetry is the wait before a failed write is retried.
const writeRetry = time.Second

// writeTimeout bounds one write of events.
const writeTimeout = 5 * time.Second

// write stores events. It ignores the cancellation of ctx, because the outcome of an interrupted write would be unknown.
func (e *Log) write(ctx context.Context, waiting []cluster.Event) error {
	if len(waiting) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	return e.store.AddEvents(ctx, waiting)
}
