// SPDX-License-Identifier: Apache-2.0

// This file is the active gateway's end of the sessions with its standbys.

package mirror

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sites/mux"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// pingInterval is the pause between two pings of a standby.
const pingInterval = time.Second

// Config holds the settings of a Set.
type Config struct {
	// Timeout is how long a standby may delay an acknowledgement, or leave a ping unanswered.
	Timeout time.Duration
	// Lasts reports whether this gateway is certainly still the active one.
	Lasts func() bool
	// Gone reports whether an item is known to be no longer needed.
	Gone func(Ref) bool
	// RecordComplete stores the standbys that have everything that was acknowledged (complete.go). It may be nil.
	RecordComplete func(context.Context, []sitestore.GatewayID) error
	Log            *zap.Logger
}

// Set holds the items of the active gateway, and mirrors each to every connected standby. It is safe for concurrent use.
type Set struct {
	cfg Config
	// recording serializes the calls of Config.RecordComplete. It is taken before mu.
	recording sync.Mutex

	// mu guards the fields below, and those of every Item, follower and session. No other lock is taken while it is held.
	mu       sync.Mutex
	items    map[*Item]bool
	sessions map[string]*session // by the standby's disk
	// complete has the standbys of the last successful call of Config.RecordComplete, and claimed also those of the calls since. Neither
	// slice is changed in place.
	complete, claimed []sitestore.GatewayID
}

// session is the connection of one standby.
type session struct {
	*mux.Session
	standby sitestore.GatewayID
	// unstarted has the followers that Serve has yet to start, and added signals that there are some.
	unstarted []*follower
	added     chan struct{}
}

// NewSet returns an empty Set.
func NewSet(cfg Config) *Set {
	return &Set{cfg: cfg, items: map[*Item]bool{}, sessions: map[string]*session{}}
}

// Serve mirrors all items to the standby whose Follow is at the other end of conn, until ctx ends or the connection fails.
func (s *Set) Serve(ctx context.Context, conn net.Conn, standby sitestore.GatewayID) error {
	ctx, stop := context.WithCancelCause(ctx)
	mine := &session{Session: mux.New(conn, mux.Config{}), standby: standby, added: make(chan struct{}, 1)}
	var parts sync.WaitGroup
	defer parts.Wait()
	parts.Go(func() { mine.Run(func(mux.Stream) {}, stop) })
	parts.Go(func() { stop(s.ping(ctx, mine)) })
	s.attach(mine)
	for ctx.Err() == nil {
		s.mu.Lock()
		for _, f := range mine.unstarted {
			parts.Go(func() { f.run(ctx) })
		}
		mine.unstarted = nil
		s.mu.Unlock()
		select {
		case <-mine.added:
		case <-ctx.Done():
		}
	}
	s.mu.Lock()
	s.detach(mine)
	s.mu.Unlock()
	mine.Close(context.Cause(ctx))
	return context.Cause(ctx)
}

// attach makes a session follow all items, in place of an earlier one of the same standby.
func (s *Set) attach(mine *session) {
	s.mu.Lock()
	earlier := s.sessions[mine.standby.Disk]
	if earlier != nil {
		s.detach(earlier)
	}
	s.sessions[mine.standby.Disk] = mine
	for it := range s.items {
		it.follow(mine, false)
	}
	s.mu.Unlock()
	if earlier != nil {
		earlier.Close(errors.New("the standby has connected again"))
	}
}

// detach stops waiting for a session. The caller holds mu.
func (s *Set) detach(old *session) {
	if s.sessions[old.standby.Disk] != old {
		return
	}
	delete(s.sessions, old.standby.Disk)
	for it := range s.items {
		it.followers = slices.DeleteFunc(it.followers, func(f *follower) bool { return f.session == old })
		it.announce()
	}
}

// ping returns when a standby no longer answers. Each ping also tells it which of its idle mirrors it may delete.
func (s *Set) ping(ctx context.Context, to *session) error {
	conn, err := to.Open()
	if err != nil {
		return err
	}
	var gone []Ref
	for {
		answer, err := roundTrip(conn, header{Op: opPing, Refs: gone}, s.cfg.Timeout)
		if err != nil {
			return err
		}
		if err := clock.Wait(ctx, pingInterval); err != nil {
			return err
		}
		gone = slices.DeleteFunc(answer.Refs, func(r Ref) bool { return s.Has(r.Kind, r.Name) || !s.cfg.Gone(r) })
	}
}

// Has reports whether an item of that kind and name is open.
func (s *Set) Has(kind, name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for it := range s.items {
		if it.ref.Kind == kind && it.ref.Name == name {
			return true
		}
	}
	return false
}

// Lacks returns, for the host of each connected standby, why it is not in sync with all items, or "" if it is.
func (s *Set) Lacks() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	faults := map[string]string{}
	behind := map[string]bool{}
	for it := range s.items {
		for _, f := range it.followers {
			host := f.session.standby.Host
			faults[host] = max(faults[host], f.fault)
			behind[host] = behind[host] || !f.inSync || it.unrecorded()
		}
	}
	lacks := map[string]string{}
	for _, one := range s.sessions {
		host := one.standby.Host
		lacks[host] = faults[host]
		catchingUp := behind[host] || s.awaitsRecord(one.standby)
		if catchingUp && faults[host] == "" {
			lacks[host] = "it is catching up"
		}
	}
	return lacks
}

// notify signals a channel of capacity 1 without blocking.
func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
