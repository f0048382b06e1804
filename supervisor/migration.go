// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file prepares a port for a worker that is about to migrate here, and reports to Nimbus when it is ready.

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/storm"
)

// answerTimeout limits the write that answers the announcement of a migration.
const answerTimeout = 10 * time.Second

const (
	// readinessPoll is the interval at which the port's readiness is polled.
	readinessPoll = 50 * time.Millisecond
	// filesWithin is how long the download may take before the migration is refused. After warmWithin, the migration
	// goes ahead without waiting for the standby JVM.
	filesWithin = 5 * time.Minute
	warmWithin  = 30 * time.Second
	// migrationLinger is how long a port stays ready after the announcement is withdrawn. The assignment travels by another path
	// and may arrive later.
	migrationLinger = 5 * time.Second
)

// MoveControl is what Nimbus and a migration target exchange; see package cluster.
type MoveControl interface {
	WatchAnnouncement(ctx context.Context, changed func(cluster.PendingMigration)) error
	AnswerMove(ctx context.Context, answer cluster.MoveAnswer) error
}

// expectation is a worker that Nimbus is about to migrate here.
type expectation struct {
	id      string
	since   time.Time
	port    *port // nil if the migration is refused
	refusal error
}

// prepareMigrations prepares for migrations to this supervisor until ctx ends.
func (s *Supervisor) prepareMigrations(ctx context.Context) error {
	news := make(chan cluster.PendingMigration)
	go func() { // the loop below reads until this has ended
		defer close(news)
		_ = s.state.WatchAnnouncement(ctx, func(a cluster.PendingMigration) { news <- a }) // it ends with ctx or with the cluster state
	}()
	var e expectation
	var poll, over <-chan time.Time
	for {
		select {
		case a, ok := <-news:
			switch {
			case !ok:
				return nil
			case a.Worker == nil || a.Move.To.Supervisor != s.id:
				poll, over = nil, time.After(migrationLinger)
			case a.ID != e.id:
				e.end()
				e, poll, over = s.prepareMigration(a), time.After(0), nil
			}
		case <-over:
			e.end()
			e = expectation{}
		case <-poll:
			if !s.answerMove(ctx, e) {
				poll = time.After(readinessPoll)
			}
		}
	}
}

// prepareMigration passes the announced worker to its port, or refuses the migration.
func (s *Supervisor) prepareMigration(a cluster.PendingMigration) expectation {
	e, number := expectation{id: a.ID, since: time.Now()}, int(a.Move.To.Port)
	if e.refusal = checkAssignment(a.Worker.TopologyID, &storm.Assignment{Owner: a.Worker.Owner}); e.refusal != nil {
		return e
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cfg.Enabled && slices.Contains(s.cfg.Ports, number) && !slices.Contains(a.Worker.Executors, nil) {
		e.port = s.port(number)
	}
	if e.port == nil {
		e.refusal = fmt.Errorf("the target runs no such worker on port %d", number)
		return e
	}
	e.port.log.Info("preparing for a worker that migrates here", zap.String("topology_id", a.Topology))
	e.port.post(func() slot.Event { return slot.Expected{Assignment: a.Worker} })
	return e
}

func (e expectation) end() {
	if e.port != nil {
		e.port.post(func() slot.Event { return slot.Expected{} })
	}
}

// answerMove reports to Nimbus that the port is ready or that the migration is refused. It returns false if there is
// no answer yet or the write failed.
func (s *Supervisor) answerMove(ctx context.Context, e expectation) bool {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	answer := cluster.MoveAnswer{ID: e.id}
	if e.port == nil {
		answer.Refusal = e.refusal.Error()
		return s.state.AnswerMove(ctx, answer) == nil
	}
	switch r, age := e.port.readiness(ctx), time.Since(e.since); {
	case r == slot.Unready && age < filesWithin, r == slot.Twinning && age < warmWithin:
		return false
	case r == slot.Unready:
		answer.Refusal = fmt.Sprintf("the topology's files did not reach the target within %v", filesWithin)
	}
	return s.state.AnswerMove(ctx, answer) == nil
}

// readiness asks the port's goroutine how ready the slot is. A standby JVM that has warmed up makes it Ready.
func (p *port) readiness(ctx context.Context) slot.Readiness {
	answer := make(chan slot.Readiness, 1)
	p.post(func() slot.Event {
		r := p.machine.Readiness()
		if t := p.standbys[p.machine.StandbyJVM()]; t != nil && t.warm.Load() {
			r = slot.Ready
		}
		answer <- r
		return nil
	})
	select {
	case r := <-answer:
		return r
	case <-ctx.Done():
		return slot.Unready
	}
}
