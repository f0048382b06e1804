// SPDX-License-Identifier: Apache-2.0

// How many replicas the blobs have, and waiting for more.

package blobsync

import (
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
)

const (
	// standbyWait is how long a write waits for a second replica that the conf does not demand.
	standbyWait = 3 * time.Second
	// firstCount and lastCount bound the growing pause between two counts during a wait.
	firstCount, lastCount = 2 * time.Millisecond, 100 * time.Millisecond
	// lagPatience is how long a blob may be on its way to a Nimbus before that is a problem.
	lagPatience = 30 * time.Second
)

// Running returns the number of running Nimbuses, including this one.
func (r *Replicator) Running() int { return max(len(r.members.Load().live), 1) }

// Holds reports whether this Nimbus is known to have the latest version of a blob.
func (r *Replicator) Holds(key string) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.known[key].held && r.epoch == r.Store.Epoch()
}

// Lacks reports whether a blob is listed and this Nimbus is not known to have its latest version.
func (r *Replicator) Lacks(key string) bool {
	s := r.lookup(key)
	return s.blob != nil && !s.held
}

// Surveyed reports whether the local blobs have been compared with the cluster state in the current session.
func (r *Replicator) Surveyed() bool {
	epoch := r.surveyed.Load()
	return epoch != 0 && epoch == r.Store.Epoch()
}

// Listed reports whether the last survey found a blob in the cluster state.
func (r *Replicator) Listed(key string) bool { return r.lookup(key).blob != nil }

// Replicas returns the lowest number of running Nimbuses that hold one of these blobs, as of the last survey.
func (r *Replicator) Replicas(keys []string) int {
	m, lowest := r.members.Load(), r.Running()
	for _, key := range keys {
		if s := r.lookup(key); s.blob != nil {
			lowest = min(lowest, m.count(s))
		} else {
			lowest = min(lowest, 1)
		}
	}
	return lowest
}

// Count is like Replicas for blobs that this Nimbus has, but reads the cluster state.
func (r *Replicator) Count(ctx context.Context, keys []string) (int, error) {
	m, lowest := r.members.Load(), r.Running()
	for _, key := range keys {
		if lowest == 1 {
			break
		}
		b, err := r.Store.Blob(ctx, key)
		if err != nil || b == nil {
			return 1, err
		}
		n, own := 1, sequenceOf(b, m.self)
		for addr := range m.live { // Storm's standby sometimes raises the number of a version that it has downloaded.
			if addr != m.self && (holds(b, addr) || own > 0 && sequenceOf(b, addr) >= own) {
				n++
			}
		}
		lowest = min(lowest, n)
	}
	return lowest, nil
}

// Await waits until the required number of Nimbuses hold blobs that this leader has registered, and returns how many do. It gives up
// after limit, unless that is not positive. If a standby is running, it also waits a short time for a second replica that is not
// required, so that the loss of the leader normally loses nothing that it has accepted.
func (r *Replicator) Await(ctx context.Context, keys []string, required int, limit time.Duration) (int, error) {
	return r.await(ctx, keys, func() int { return required }, limit)
}

// AwaitRunning is like Await, but at no moment requires more Nimbuses than are running.
func (r *Replicator) AwaitRunning(ctx context.Context, keys []string, required int, limit time.Duration) (int, error) {
	return r.await(ctx, keys, func() int { return min(required, r.Running()) }, limit)
}

func (r *Replicator) await(ctx context.Context, keys []string, required func() int, limit time.Duration) (int, error) {
	began := time.Now()
	defer r.wake()
	for tries := 0; ; tries++ {
		n, err := r.Count(ctx, keys)
		if err != nil {
			return n, err
		}
		waited := time.Since(began)
		if n >= required() && (n >= min(2, r.Running()) || waited >= standbyWait) || limit > 0 && waited >= limit {
			return n, nil
		}
		if err := r.Leader.AssertLeader(); err != nil {
			return n, err
		}
		if err := clock.Wait(ctx, backoff.Delay(firstCount, lastCount, tries/2)); err != nil {
			return n, err
		}
	}
}

// Status summarizes the last survey. Only the leader follows the replicas of the other Nimbuses.
func (r *Replicator) Status() problems.Blobs {
	m := r.members.Load()
	status := problems.Blobs{Nimbuses: r.Running()}
	if conflicts := r.conflicts.Load(); conflicts != nil {
		status.Conflicts = *conflicts
	}
	for key, s := range r.keys(unsettled) {
		fetchable := len(m.sources(s.blob)) > 0
		if !s.held && fetchable {
			status.Lacking++
		}
		id, ofTopology := model.TopologyOfKey(key)
		switch n := m.count(s); {
		case ofTopology && !r.Model.Has(id): // It is left from a submit or a kill.
		case !s.held && !fetchable:
			status.Missing = append(status.Missing, key)
		case n < len(m.live) && !s.short.IsZero() && time.Since(s.short) >= lagPatience:
			status.Short++
			for addr := range m.live {
				if !holds(s.blob, addr) && !slices.Contains(status.Behind, addr) {
					status.Behind = append(status.Behind, addr)
				}
			}
		}
	}
	slices.Sort(status.Missing)
	slices.Sort(status.Behind)
	return status
}
