// SPDX-License-Identifier: Apache-2.0

// This file keeps track of the upcoming versions whose files the members have fetched (multisite/staging.go).
//
// Nothing is stored. A gateway that restarts asks its Nimbus again, which needs no file that it has kept.

package gateway

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
)

// stagedOf returns the upcoming versions of a peer that this site has staged.
func (g *Gateway) stagedOf(peer string) []string {
	stored, _ := g.staged.Load(peer)
	ids, _ := stored.([]string)
	return ids
}

// noteStaged adds a version to stagedOf, and drops those that the peer no longer announces. Only the peer's poll calls it.
func (g *Gateway) noteStaged(step multisite.Step, theirs multisite.View) {
	kept := slices.DeleteFunc(slices.Clone(g.stagedOf(step.Peer)), func(id string) bool { return !slices.Contains(theirs.Upcoming, id) })
	g.staged.Store(step.Peer, append(kept, step.ID))
}

// endStaging takes the result of a Stage step, and returns it if it is Nimbus's refusal. A transfer that has failed is only repeated, because
// the home gives an update up for a refusal.
func (g *Gateway) endStaging(ctx context.Context, step multisite.Step, theirs multisite.View, err error) error {
	if err == nil {
		g.noteStaged(step, theirs)
		return nil
	}
	if _, answered := errors.AsType[*extension.Error](err); answered || ctx.Err() != nil {
		return err
	}
	g.Log.Warn("cannot fetch the next version of a topology; retrying", zap.String("topology_id", step.ID), zap.Error(err))
	return clock.Wait(ctx, retryPause)
}

// keepStagingRefusals adds to a truncated view why the peer has not staged the upcoming versions.
func keepStagingRefusals(truncated, whole multisite.View, records []multisite.Record) multisite.View {
	for _, s := range records {
		if s.Upcoming != nil {
			truncated.Refused[s.Upcoming.ID] = fmt.Sprintf("%.500s", whole.Refused[s.Upcoming.ID])
		}
	}
	return truncated
}

// staging returns how far the other members are with each upcoming version.
func (g *Gateway) staging() (all []multisite.Staging) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.topologies() {
		if s.Upcoming == nil {
			continue
		}
		id := s.Upcoming.ID
		for _, site := range s.Upcoming.Members {
			view := g.peerViews[site]
			if site != g.cfg.Site.Name {
				all = append(all, multisite.Staging{ID: id, Site: site, Done: slices.Contains(view.Staged, id), Refused: view.Refused[id]})
			}
		}
	}
	return all
}
