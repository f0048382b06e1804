// SPDX-License-Identifier: Apache-2.0

// Reading the statistics of a topology aside, so that one whose heartbeats are slow to unpack does not hold up the view of the others.

package health

import (
	"context"
	"sync"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
)

const (
	// A topology that takes costlyFrom to read is no longer waited for, and is left alone for costlyPause times as long.
	costlyFrom  = time.Second
	costlyPause = 5
)

// statsReading is one call for the statistics of a topology.
type statsReading struct {
	of *model.Topology
	// done is closed when the remaining fields are set.
	done  chan struct{}
	stats *model.CombinedStats
	err   error
	took  time.Duration
	ended time.Time
}

func (r *statsReading) isDone() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}

// readings owns the goroutines that read. It is safe for concurrent use.
type readings struct {
	running sync.WaitGroup

	mu      sync.Mutex
	cancels map[*statsReading]context.CancelFunc
	stopped bool
}

// begin starts a reading that outlasts ctx.
func (rs *readings) begin(ctx context.Context, from Statistics, t *model.Topology) *statsReading {
	r := &statsReading{of: t, done: make(chan struct{})}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if rs.stopped {
		r.err = context.Canceled
		close(r.done)
		return r
	}
	if rs.cancels == nil {
		rs.cancels = map[*statsReading]context.CancelFunc{}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), pointTimeout)
	rs.cancels[r] = cancel
	rs.running.Go(func() {
		defer cancel()
		began := time.Now()
		r.stats, r.err = from.AllSites(ctx, t)
		r.ended = time.Now()
		r.took = r.ended.Sub(began)
		close(r.done)
		rs.mu.Lock()
		defer rs.mu.Unlock()
		delete(rs.cancels, r)
	})
	return r
}

// stop ends all readings, and waits for them.
func (rs *readings) stop() {
	rs.mu.Lock()
	rs.stopped = true
	for _, cancel := range rs.cancels {
		cancel()
	}
	rs.mu.Unlock()
	rs.running.Wait()
}

// statisticsOf returns the current statistics of a topology. If those are slow to read, it returns the last ones, or nil.
func (hm *Monitor) statisticsOf(ctx context.Context, t *model.Topology, k *tracked) (*model.CombinedStats, error) {
	k.collect()
	costly := k.read != nil && k.read.took >= costlyFrom
	rests := costly && k.read.of == t && time.Since(k.read.ended) < min(costlyPause*k.read.took, pointTimeout)
	if k.reading == nil && !rests {
		k.reading = hm.readings.begin(ctx, hm.Statistics, t)
		if !costly {
			select {
			case <-k.reading.done:
			case <-time.After(costlyFrom):
			case <-ctx.Done():
				return nil, ctx.Err()
			}
			k.collect()
		}
	}
	switch r := k.read; {
	case r != nil && r.err != nil && r.took < costlyFrom && k.reading == nil:
		return nil, r.err
	case r != nil && r.err == nil && r.of == t:
		return r.stats, nil
	}
	return nil, nil //nolint:nilnil // the view then shows the topology's rates as unknown
}

// collect takes the result of a reading that has ended.
func (k *tracked) collect() {
	if k.reading != nil && k.reading.isDone() {
		k.read = k.reading
		k.reading = nil
	}
}
