// SPDX-License-Identifier: Apache-2.0

// This file sends one item to one standby, in rounds.
//
// The invariant is that a standby in sync has everything for which Await has returned. It holds because a round reads whether the
// standby is awaited before it reads the item. A change whose Await did not wait was durable by then and is in that round, and
// any later one waits for a later round. A round during which the standby fell behind proves nothing.

package mirror

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// shortRounds is the number of short rounds that fit into Config.Timeout.
	shortRounds = 6
	// minRetryPause and maxRetryPause bound the exponential back-off between two streams.
	minRetryPause = 50 * time.Millisecond
	maxRetryPause = 10 * time.Second
)

// follower is the state of one item on one standby.
type follower struct {
	item    *Item
	session *session
	wake    chan struct{} // signals that another round is wanted

	// Set.mu guards the fields below.
	awaited   bool   // whether acknowledgements wait for the standby
	inSync    bool   // whether it has everything that was acknowledged
	satisfied uint64 // how many calls of Await it has satisfied
	falls     int    // how often it has fallen behind
	fault     string // why it did, until it is in sync again
}

// fallBehind lets acknowledgements go on without the standby. The caller holds Set.mu.
func (f *follower) fallBehind(why error) {
	f.awaited = false
	f.inSync = false
	f.falls++
	f.fault = fmt.Sprintf("%s %.200s: %v", f.item.ref.Kind, f.item.ref.Name, why)
	f.item.announce()
}

// run opens one stream after another, until ctx ends or the item is closed.
func (f *follower) run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() {
		select {
		case <-f.item.closed:
			cancel()
		case <-ctx.Done():
		}
	})
	set := f.item.set
	for try := 0; ; try++ {
		err := f.stream(ctx)
		set.mu.Lock()
		if f.inSync {
			try = 0
		}
		f.fallBehind(err)
		set.mu.Unlock()
		if clock.Wait(ctx, backoff.Delay(minRetryPause, maxRetryPause, try)) != nil {
			return
		}
		set.cfg.Log.Debug("cannot mirror an item; retrying", zap.String("name", f.item.ref.Name), zap.Error(err)) // Set.Lacks reports it.
	}
}

// stream sends the item and then its changes. It always ends with an error.
func (f *follower) stream(ctx context.Context) error {
	conn, err := f.session.Open()
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // only answered rounds count
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if _, err := roundTrip(conn, header{Op: opItem, Ref: f.item.ref}, frameTimeout); err != nil {
		return err
	}
	feed, err := f.item.source.Open(ctx, conn, f.session.standby.Disk)
	if err != nil {
		return explain(conn, err)
	}
	defer feed.Close()
	for {
		inSync, err := f.round(ctx, feed)
		if err != nil {
			return explain(conn, err)
		}
		if inSync {
			f.idle(ctx)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// round sends the changes so far, and reports whether the standby is in sync afterwards.
func (f *follower) round(ctx context.Context, feed Feed) (inSync bool, _ error) {
	set := f.item.set
	set.mu.Lock()
	awaited := f.awaited
	falls := f.falls
	requested := f.item.requested
	set.mu.Unlock()
	began := time.Now()
	if err := feed.Round(ctx); err != nil {
		return false, err
	}
	set.mu.Lock()
	defer set.mu.Unlock()
	switch {
	case falls != f.falls:
	case awaited:
		f.inSync = true
		f.satisfied = requested
		f.fault = ""
		if disk := f.session.standby.Disk; !slices.Contains(f.item.holders, disk) && slices.Contains(f.item.followers, f) {
			f.item.holders = slices.Sorted(slices.Values(append(slices.Clone(f.item.holders), disk)))
		}
		f.item.announce()
	case time.Since(began) < set.cfg.Timeout/shortRounds:
		f.awaited = true
	}
	return f.inSync, nil
}

// idle has the ledger name the standby, and waits until another round is wanted.
func (f *follower) idle(ctx context.Context) {
	f.item.set.mu.Lock()
	unrecorded := f.item.unrecorded()
	f.item.set.mu.Unlock()
	var retry <-chan time.Time
	if unrecorded {
		if err := f.item.record(ctx); err != nil { // Await reports the error, if anything has to be acknowledged.
			retry = time.After(pingInterval)
		}
	}
	select {
	case <-f.wake:
	case <-retry:
	case <-ctx.Done():
	}
}
