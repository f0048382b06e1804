// SPDX-License-Identifier: Apache-2.0

// This file is the sending end of cross-site replication. A sender keeps one state's replica in one other site in sync, and
// makes commits wait for it.
//
// Each stream passes through these stages:
//
//  1. The sender starts to collect the state's changes (shard.Feed), and then sends all keys. Commits continue meanwhile.
//  2. It sends the collected changes in rounds. Each round ends with a sync, which the receiver answers when the round is
//     durable.
//  3. After the first short round, the replica has caught up, and commits begin to wait for it.
//  4. A round that starts while commits wait is marked InSync. Only such a round releases commits, and only such a round makes
//     the receiver use the new replica. During a slide it also carries the version of the placement, which is the promise that
//     the home waits for.
//
// The invariant is that after a round marked InSync, the replica has every commit that was answered before the round began. It
// holds because a round reads whether commits wait before it takes the changes: a commit that did not wait is among those
// changes, and any later one waits for a later round.
//
// If multisite.Want.Wait is not set, the replica may lag: commits stop waiting after maxCommitWait or when the stream fails, and the
// sender is back in stage 2. If it is set, commits wait without a limit, from the moment the state is opened.
//
// A sender stores nothing. After a crash of the primary or the receiver at any stage, a new stream starts at stage 1. After a
// break of the link, it continues (resume.go). The receiver keeps its previous complete replica until the new one is in sync (receive.go).

package remotereplica

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// idleSyncInterval is how often a sync is sent for a state that does not change, so that the Store can report the replica's
	// lag.
	idleSyncInterval = time.Second
	// maxCommitWait is how long a commit waits for a replica that may lag.
	maxCommitWait = 2 * time.Second
	// A replica has caught up when a round has at most shortRound changes, which is what one checkpoint makes, or at most
	// shortRoundBytes.
	shortRound      = 2
	shortRoundBytes = 256 << 10
	// smallState is the size in bytes up to which the next state is sent without waiting for this one's keys to arrive.
	smallState = 16 << 10
	// minRetryPause and maxRetryPause bound the exponential back-off between two streams.
	minRetryPause = 100 * time.Millisecond
	maxRetryPause = 2 * time.Second
)

// senderSource is the state that a sender reads: a primary's state, or a replica that a Store forwards.
type senderSource struct {
	store *shard.Store
	name  stateapi.Name
	// open opens a stream to a site's Store, and returns once that has accepted the hello, which it completes with forTransfer.
	open func(ctx context.Context, site string, t *transfer) (net.Conn, error)
	// checkPrimary fails if this store is no longer the state's primary. It is nil in a Store.
	checkPrimary func(ctx context.Context) error
	// progress returns how far the primary has come. It is nil in a Store.
	progress func() replica.Progress
	// bulkTurn is a semaphore that is held while keys are sent. Streams take turns on a connection, so a hundred concurrent
	// transfers would leave little bandwidth for tuples.
	bulkTurn chan struct{}
	// backlog is the size of the changes that the machine's broken transfers hold.
	backlog *atomic.Int64
	log     *zap.Logger
}

// sender replicates one state to one site.
type sender struct {
	senderSource
	site string
	wake chan struct{} // signals that a commit wants a new round
	stop chan struct{} // closed when the replica is no longer needed

	mu        sync.Mutex // guards the fields below
	want      multisite.Want
	waits     bool          // whether commits currently wait for the replica
	requested uint64        // the number of calls of await so far
	satisfied uint64        // how many of those calls the replica has satisfied
	changed   chan struct{} // closed and replaced at each update, to wake the waiting commits
	fault     error         // the error that ended the last stream, until a round succeeds
}

// senders holds the senders of one state, one for each site.
type senders []*sender

// reconcile returns one sender for each of wants. It keeps the existing ones, passes new ones to start, and stops the rest.
func (old senders) reconcile(wants []multisite.Want, o senderSource, start func(func(context.Context))) (next senders) {
	for _, s := range old {
		if !slices.ContainsFunc(wants, func(w multisite.Want) bool { return w.Site == s.site }) {
			close(s.stop)
		}
	}
	for _, w := range wants {
		s := &sender{
			senderSource: o, site: w.Site, want: w,
			wake: make(chan struct{}, 1), stop: make(chan struct{}), changed: make(chan struct{}),
		}
		if i := slices.IndexFunc(old, func(s *sender) bool { return s.site == w.Site }); i >= 0 {
			s = old[i]
			s.update(func() { s.want = w })
		} else {
			start(s.run)
		}
		next = append(next, s)
	}
	return next
}

// update calls change with mu held, and wakes the waiting commits.
func (s *sender) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	close(s.changed)
	s.changed = make(chan struct{})
}

// requireSync makes commits wait even before the replica has caught up, unless it may lag. An earlier primary of the state may
// have promised that no commit is answered without the replica.
func (s *sender) requireSync() { s.update(func() { s.waits = s.waits || s.want.Wait }) }

// allowLag lets commits continue without the replica, if it may lag.
func (s *sender) allowLag() { s.update(func() { s.waits = s.waits && s.want.Wait }) }

// await returns when the replica has everything that the store has now, when commits no longer wait for it, or when the sender
// is stopped.
func (s *sender) await(ctx context.Context) error {
	s.mu.Lock()
	s.requested++
	mine := s.requested
	s.mu.Unlock()
	notify(s.wake)
	lagTimer := time.NewTicker(maxCommitWait)
	defer lagTimer.Stop()
	for {
		s.mu.Lock()
		done, changed, fault := !s.waits || s.satisfied >= mine, s.changed, s.fault
		s.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-changed:
		case <-lagTimer.C:
			s.allowLag()
		case <-s.stop:
			return nil
		case <-ctx.Done():
			return fmt.Errorf("the change has not reached the replica in site %s yet: %w", s.site, errors.Join(stateapi.ErrNotReady, fault))
		}
	}
}

// notify signals a channel of capacity 1 without blocking.
func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// run opens one stream after another until the sender is stopped.
func (s *sender) run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() {
		select {
		case <-s.stop:
			cancel()
		case <-ctx.Done():
		}
	})
	logLimit := rate.Sometimes{Interval: time.Minute}
	t := newTransfer()
	defer func() { s.giveUp(t) }()
	for try := 0; ; try++ {
		var p progress
		err := s.stream(ctx, t, &p)
		s.update(func() { s.fault = err })
		s.allowLag()
		if p.inSync {
			try = 0
			t.keysTime = 0
		}
		pause := backoff.Delay(minRetryPause, maxRetryPause, try)
		wait := pause
		if !s.keep(t) {
			// Waiting for as long as the keys took means that a transfer that keeps failing leaves half of the time to other states.
			wait = max(pause, t.keysTime)
			s.giveUp(t)
			t = newTransfer()
		}
		if clock.Wait(ctx, wait) != nil {
			return
		}
		if pause == maxRetryPause && !errors.Is(err, errNotPrimary) {
			logLimit.Do(func() {
				s.log.Warn("cannot replicate a keyed state to another site; retrying",
					zap.Any("state", s.name), zap.String("site", s.site), zap.Error(err))
			})
		}
	}
}

// progress records how far one stream has come.
type progress struct {
	inSync  bool   // whether a round marked InSync was answered
	promise string // the last promise before which checkPrimary succeeded
}

// stream sends the keys that the receiver lacks, and then rounds of changes. It always ends with an error.
func (s *sender) stream(ctx context.Context, t *transfer, p *progress) error {
	resumes := t.feed != nil
	if !resumes {
		trial, _, _, err := s.store.Feed(s.name, s.site)
		if err != nil { // the state has not been opened yet, or has migrated within the site
			return errNotPrimary
		}
		trial.Close()
	}
	conn, err := s.open(ctx, s.site, t)
	if err != nil {
		t.dead = refusesToResume(err) || errors.Is(err, errNotPrimary)
		return err
	}
	defer func() { _ = conn.Close() }() // only answered rounds count, so the error does not matter
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	defer func() { t.broke = time.Now() }()
	s.hold(t, 0)
	l := newFrameConn(conn)
	var at reached
	if resumes {
		at, err = t.resume(l)
	}
	if err == nil && !at.HasBase {
		err = s.sendKeys(ctx, l, t, at.Cursor)
	}
	for err == nil {
		err = s.round(ctx, l, t, p)
	}
	return err
}

// sendKeys waits for its turn, starts the transfer's feed of changes unless it has one, and sends the keys from a cursor on.
func (s *sender) sendKeys(ctx context.Context, l frameConn, t *transfer, cursor uint64) (err error) {
	select {
	case s.bulkTurn <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	began := time.Now()
	defer func() {
		<-s.bulkTurn
		t.keysTime += time.Since(began)
	}()
	if t.feed == nil {
		if t.feed, t.base, _, err = s.store.Feed(s.name, s.site); err != nil {
			return err
		}
	}
	bytes, err := l.sendBaseFrom(ctx, s.store, s.name, t.base, cursor)
	// The socket buffers on the way hold megabytes, so the turn is kept until the keys have arrived.
	if err == nil && bytes > smallState {
		err = l.roundTrip(frameHeader{Kind: kindSync})
	}
	return err
}

// round sends the changes since the last round, and waits for the answer to its sync. If the replica is in sync, it then waits
// for the next commit or for idleSyncInterval.
func (s *sender) round(ctx context.Context, l frameConn, t *transfer, p *progress) error {
	// These are read before the changes are taken. The changes then include every commit that was answered without waiting,
	// and those of all callers of await that are counted in requested.
	s.mu.Lock()
	last := frameHeader{Kind: kindSync, InSync: s.waits, Promise: s.want.Promise}
	requested := s.requested
	s.mu.Unlock()
	if s.progress != nil {
		last.Progress = s.progress()
	}
	// Only the current primary may make a new promise. Any later primary then sees the same placement, and keeps the promise.
	if last.Promise != p.promise && s.checkPrimary != nil {
		if err := s.checkPrimary(ctx); err != nil {
			return err
		}
		p.promise = last.Promise
	}
	changes, err := t.take(ctx)
	if err != nil {
		return err
	}
	bytes, err := l.sendRound(changes, last)
	if err != nil {
		return err
	}
	t.confirm()
	short := len(changes) <= shortRound || bytes <= shortRoundBytes
	s.update(func() {
		s.waits = s.waits || short
		s.fault = nil
		if last.InSync { // the receiver uses a new replica only after such a round
			s.satisfied = requested
		}
	})
	if last.InSync {
		p.inSync = true
		select {
		case <-s.wake:
		case <-time.After(idleSyncInterval):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
