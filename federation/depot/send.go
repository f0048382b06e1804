// SPDX-License-Identifier: Apache-2.0

// This file keeps one state's copy in one other site in step, and lets commits wait for it.

package depot

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// syncEvery is how often a Depot hears of a state that does not change, so that it can tell its lag.
	syncEvery = time.Second
	// lagAfter is how long a commit waits for a copy that may lag.
	lagAfter = 2 * time.Second
	// A copy has caught up when a round has no more changes than one checkpoint makes, or no more bytes than these.
	shortRound      = 2
	shortRoundBytes = 256 << 10
	// smallState is up to how many bytes a state is not worth a round trip before the next one is sent.
	smallState = 16 << 10
	// firstPause and lastPause frame the growing wait between two streams.
	firstPause = 100 * time.Millisecond
	lastPause  = 2 * time.Second
)

// origin is where a state's copies come from.
type origin struct {
	store *shard.Store
	name  stateapi.Name
	// open gives a stream whose hello the Depot of a site has taken.
	open func(ctx context.Context, site string) (net.Conn, error)
	// owns says why this store no longer has the state's last word; nil: it always has.
	owns func(ctx context.Context) error
	// bulk is held while keys are sent: streams take turns on a connection, so a hundred of them would leave little to tuples.
	bulk chan struct{}
	log  *zap.Logger
}

// sender sends to one site. Each of its streams begins with all keys.
type sender struct {
	origin
	site string
	kick chan struct{} // holds a mark when there is something to say
	stop chan struct{} // closed when the copy is not wanted any more

	mu      sync.Mutex // guards all below
	want    span.Want
	waits   bool          // commits wait for the copy
	asked   uint64        // counts those that did
	have    uint64        // up to which of them the copy has come
	changed chan struct{} // closed and replaced when they may go on
	fault   error         // that ended the last stream
}

// senders are those of one state.
type senders []*sender

// match gives the senders for wants, ends the others, and has new ones started.
func (old senders) match(wants []span.Want, o origin, start func(func(context.Context))) (next senders) {
	for _, s := range old {
		if !slices.ContainsFunc(wants, func(w span.Want) bool { return w.Site == s.site }) {
			close(s.stop)
		}
	}
	for _, w := range wants {
		s := &sender{origin: o, site: w.Site, want: w, kick: make(chan struct{}, 1), stop: make(chan struct{}), changed: make(chan struct{})}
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

// update changes what mu guards, and lets all look again.
func (s *sender) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	close(s.changed)
	s.changed = make(chan struct{})
}

// insist has commits wait although the copy has not caught up, unless it may lag: an earlier owner of the state may have promised that.
func (s *sender) insist() { s.update(func() { s.waits = s.waits || s.want.Wait }) }

// excuse lets commits go on without a copy that may lag.
func (s *sender) excuse() { s.update(func() { s.waits = s.waits && s.want.Wait }) }

// await returns when the copy has all that the store has now, or need not.
func (s *sender) await(ctx context.Context) error {
	s.mu.Lock()
	s.asked++
	mine := s.asked
	s.mu.Unlock()
	mark(s.kick)
	patience := time.NewTicker(lagAfter)
	defer patience.Stop()
	for {
		s.mu.Lock()
		done, changed, fault := !s.waits || s.have >= mine, s.changed, s.fault
		s.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-changed:
		case <-patience.C:
			s.excuse()
		case <-s.stop:
			return nil
		case <-ctx.Done():
			return fmt.Errorf("a change is not yet in site %s: %w", s.site, errors.Join(stateapi.ErrNotReady, fault))
		}
	}
}

func mark(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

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
	complaints := rate.Sometimes{Interval: time.Minute}
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		var p progress
		err := s.stream(ctx, &p)
		s.update(func() { s.fault = err })
		s.excuse()
		if p.stepped {
			pause, p.wasted = firstPause, 0
		}
		if clock.Wait(ctx, max(pause, p.wasted)) != nil { // a copy that fails again and again leaves half of the time to others
			return
		}
		if pause == lastPause && !errors.Is(err, errNotOwner) {
			complaints.Do(func() {
				s.log.Warn("a state is not copied to another site, tried again", zap.Any("state", s.name), zap.String("site", s.site), zap.Error(err))
			})
		}
	}
}

// progress is how far a stream has come.
type progress struct {
	wasted  time.Duration // that the keys took
	stepped bool
	promise string // for which the owner was checked
}

// stream ends with an error.
func (s *sender) stream(ctx context.Context, p *progress) error {
	if feed, _, _, err := s.store.Feed(s.name, s.site); err == nil {
		feed.Close()
	} else { // its first session is still to come, or it has moved inside the site
		return errNotOwner
	}
	conn, err := s.open(ctx, s.site)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // all that counts was answered
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	l := newLine(conn)
	feed, err := s.sendKeys(ctx, l, p)
	if feed != nil {
		defer feed.Close()
	}
	for err == nil {
		err = s.round(ctx, l, feed, p)
	}
	return err
}

func (s *sender) sendKeys(ctx context.Context, l line, p *progress) (*shard.Feed, error) {
	select {
	case s.bulk <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	began := time.Now()
	defer func() {
		<-s.bulk
		p.wasted = time.Since(began)
	}()
	feed, base, _, err := s.store.Feed(s.name, s.site)
	if err != nil {
		return nil, err
	}
	bytes, err := l.sendBase(ctx, s.store, s.name, base)
	if err == nil && bytes > smallState { // megabytes fit into the sockets on the way to the gateway, so the turn lasts until they have arrived
		err = l.ask(head{Kind: kindSync})
	}
	return feed, err
}

// round sends what has changed, and returns when there may be more.
func (s *sender) round(ctx context.Context, l line, feed *shard.Feed, p *progress) error {
	// Before the changes are taken: so these have all that was answered without waiting, and all that the askers wrote.
	s.mu.Lock()
	last, asked := head{Kind: kindSync, Step: s.waits, Promise: s.want.Promise}, s.asked
	s.mu.Unlock()
	if last.Promise != p.promise && s.owns != nil { // a later owner knows of the announcement, and keeps the promise
		if err := s.owns(ctx); err != nil {
			return err
		}
		p.promise = last.Promise
	}
	tail, err := feed.Take(ctx, false)
	if err != nil {
		return err
	}
	bytes := 0
	for _, c := range tail.Changes {
		bytes += c.Cost()
		if err := l.put(head{Kind: kindChange, Change: c.Kind, TxID: c.TxID}, c.Batch); err != nil {
			return err
		}
	}
	if err := l.ask(last); err != nil {
		return err
	}
	short := len(tail.Changes) <= shortRound || bytes <= shortRoundBytes
	s.update(func() {
		if s.waits, s.fault = s.waits || short, nil; last.Step { // a new copy counts only from such a sync on
			s.have = asked
		}
	})
	if last.Step {
		p.stepped = true
		select {
		case <-s.kick:
		case <-time.After(syncEvery):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
