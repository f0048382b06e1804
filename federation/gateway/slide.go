// SPDX-License-Identifier: Apache-2.0

// This file drives a slide, which is the transfer of running tasks to another site, in the gateway of the topology's home.
//
// A slide is a sequence of placements. The home's Nimbus stores each one, and the other members adopt it from the home's view
// (views.go). Tasks without keyed state skip steps 3, 4, 5 and 8.
//
//  1. Request. The home's Nimbus computes the new placement (Span.Slide), and checks the target's grant and quota.
//  2. Invitation. A target that is not yet a member becomes one, fetches its site part (siteparts.go) and reports its free
//     slots (slots.go).
//  3. Announcement. Nimbus stores a placement with Bringing. The tasks keep running, and the primary of each of their states
//     replicates it to the target's remote replica store (send.go in federation/remotereplica). A replica that is in sync under the
//     current placement is reported as promised, but may still fall behind.
//  4. Synchronous phase. When the target reports a promise for every state that the source lists, driveSlides has a placement
//     with Bringing.Copied stored. Commits now wait for the replicas without a time limit.
//  5. Decision. When every state is promised again under that placement and the home's standby has it, driveSlides has a
//     placement with Bringing.Came stored. The home can no longer abandon the slide. A home that is the target and has no
//     standby skips this step.
//  6. Switch. When the home's standby has the decision, driveSlides has the placement stored that moves the tasks. Each Nimbus
//     reschedules, and the target's replica store refuses further changes, which fences the old primaries.
//  7. Re-routing. Each gateway replaces the topology's border, which moves the buffered tuples to their new channels
//     (borders.go).
//  8. Arrival. Each new primary fills its state from the replica before the task may open it (arrive.go in federation/remotereplica).
//
// The invariant is that a state never has two primaries that can answer commits, and that the new primary has every commit that
// the old one answered. The order matters for three reasons. The long transfer happens in step 3, where a slow or lost target
// holds up commits only briefly. The second promise shows that each primary has seen step 4 and will answer no commit that the
// replica lacks. The decision precedes the switch so that the standby of a lost home knows what to do: without the decision the
// tasks cannot have moved, so it undoes the slide, and with the decision the home cannot have abandoned the slide, so it
// completes it.
//
// The stored placement is the only record of a slide's progress, so a restarted gateway or Nimbus continues from it. The loss
// of a whole site has these results:
//
//   - In steps 1 and 2, no task has stopped, and the command fails.
//   - In steps 3 and 4, the slide is abandoned, by the home or by the standby of a lost home. The tasks stay in the source.
//   - From step 5 on, the target has every answered commit, and the source is no longer needed. The tasks wait for a lost
//     target, and the switch waits for a lost standby that is not known to have the decision.
//
// docs/internals/federation.md has a table of these failures.

package gateway

import (
	"cmp"
	"context"
	"errors"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
)

// startupGrace is how long a new gateway stores no placement. It has not reached any peer yet, and would otherwise abandon
// a running slide because the target seems unreachable.
const startupGrace = 3 * time.Second

// driveSlides advances the slides of the topologies whose home is this site. It asks Record.Next whether the members' views allow
// the next placement, and has Nimbus store it. Span.Next also names the standby sites that are to store replicas.
func (g *Gateway) driveSlides(ctx context.Context) {
	logLimit := rate.Sometimes{Interval: time.Minute}
	// since records when each placement was first seen, by topology id and version. A restart resets a slide's time limits.
	since := map[[2]string]time.Time{}
	began := time.Now()
	for clock.Wait(ctx, statesPollInterval) == nil {
		seen := map[[2]string]time.Time{}
		var views map[string]multisite.View
		for _, s := range g.topologies() {
			if time.Since(began) >= startupGrace {
				g.leaveLostHome(ctx, s, &logLimit)
			}
			if s.Home != g.cfg.Site.Name || s.Plan.Placement.Bringing == nil && len(s.Keyed) == 0 {
				continue
			}
			key := [2]string{s.ID, s.Plan.Placement.Version()}
			seen[key] = cmp.Or(since[key], time.Now())
			if views == nil {
				views = g.reachableViews()
			}
			next, due := s.Next(views, time.Since(seen[key]))
			if !due || time.Since(began) < startupGrace {
				continue
			}
			err := g.storePlacement(ctx, s, next)
			if err != nil && clock.Wait(ctx, retryPause) == nil {
				logLimit.Do(func() {
					g.Log.Error("cannot store the next placement of a multi-site topology; retrying",
						zap.String("topology_id", s.ID), zap.Error(err))
				})
			}
		}
		since = seen
	}
}

// leaveLostHome lets commits go on without an unreachable home that this site no longer names as its standby.
func (g *Gateway) leaveLostHome(ctx context.Context, s multisite.Record, logLimit *rate.Sometimes) {
	next, due := s.WithoutLostHome(g.cfg.Site.Name, g.cfg.Standby)
	if !due || g.hears(s.Home) {
		return
	}
	if err := g.storePlacement(ctx, s, next); err != nil {
		logLimit.Do(func() {
			g.Log.Error("cannot stop replicating to a lost home site; retrying", zap.String("topology_id", s.ID), zap.Error(err))
		})
	}
}

// storePlacement has Nimbus store the next placement of s. If the leader refuses it, it abandons a slide that is not yet
// decided. A failure of Nimbus itself abandons nothing, and the next leader is asked for the same placement.
func (g *Gateway) storePlacement(ctx context.Context, s multisite.Record, next multisite.Placement) error {
	return g.withNimbus(ctx, func(nimbus localNimbus) error {
		err := nimbus.applyStep(ctx, multisite.Step{Do: multisite.Place, ID: s.ID, Placement: next})
		refusal, answered := errors.AsType[*extension.Error](err)
		refused := answered && refusal.Code != extension.Unavailable && refusal.Code != extension.Failed
		if at := s.Plan.Placement; refused && at.Bringing != nil && !at.Decided() {
			return nimbus.applyStep(ctx, multisite.Step{Do: multisite.Place, ID: s.ID, Placement: s.GiveUp(err.Error())})
		}
		return err
	})
}

// reachableViews returns the last view of each reachable peer, and as much of this site's own view as Record.Next needs.
func (g *Gateway) reachableViews() map[string]multisite.View {
	own := multisite.View{Placements: map[string]multisite.Placement{}, Keeping: map[string]multisite.Keeping{}, Terms: multisite.Terms{Standby: g.cfg.Standby}}
	for _, s := range g.topologies() {
		own.Placements[s.ID], own.Keeping[s.ID] = s.Plan.Placement, g.replicaStatus(s)
	}
	views := map[string]multisite.View{g.cfg.Site.Name: own}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, peer := range g.mesh.Status() {
		if peer.Up {
			views[peer.Name] = g.peerViews[peer.Name]
		}
	}
	return views
}
