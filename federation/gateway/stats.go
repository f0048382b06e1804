// SPDX-License-Identifier: Apache-2.0

// This file exchanges the statistics of topologies with their other members, from cluster state to cluster state. No Nimbus takes part.

package gateway

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	statsKind = "stats"
	// statsEvery is how often a member is asked. The own cluster state is read at most twice in that time, however often peers ask.
	statsEvery = 2 * time.Second
)

// exchange is what the gateway keeps of statistics. The zero value is ready.
type exchange struct {
	// gathering is held while the own are read, and guards them. They are by topology id.
	gathering sync.Mutex
	own       map[string]span.Stats
	// heard has a map[string]span.Heard by topology id for each peer's name; those are never changed in place.
	heard sync.Map
}

// heardOf says how current the statistics are that this site has of a peer.
func (x *exchange) heardOf(peer, id string) span.Heard {
	all, _ := x.heard.Load(peer)
	byID, _ := all.(map[string]span.Heard)
	return byID[id]
}

// sharedWith are the running topologies of which a peer is a member.
func (g *Gateway) sharedWith(peer string) []span.Span {
	return slices.DeleteFunc(slices.Clone(g.spansNow()), func(s span.Span) bool { return s.Ended || !s.Plan.Placement.Has(peer) })
}

func (g *Gateway) tellStats(ctx context.Context, c *sites.Call) error {
	var q span.StatsQuestion
	if err := c.Question(&q); err != nil {
		return err
	}
	for _, s := range g.sharedWith(c.From.Name) {
		if s.ID != q.ID {
			continue
		}
		own, err := g.ownStats(ctx, s)
		if err != nil {
			g.Log.Debug("statistics not read", zap.String("topology_id", s.ID), zap.Error(err))
			return fmt.Errorf("site %s cannot read its statistics", g.cfg.Site.Name)
		}
		return c.Answer(own.Answer(q))
	}
	return fmt.Errorf("site %s shares no topology %s with site %s", g.cfg.Site.Name, q.ID, c.From.Name)
}

func (g *Gateway) ownStats(ctx context.Context, s span.Span) (span.Stats, error) {
	x := &g.stats
	x.gathering.Lock()
	defer x.gathering.Unlock()
	maps.DeleteFunc(x.own, func(_ string, old span.Stats) bool { return time.Since(time.UnixMilli(old.Taken)).Abs() > statsEvery/2 })
	if own, ok := x.own[s.ID]; ok {
		return own, nil
	}
	workers, err := g.ownWorkers(ctx, s.ID)
	if err != nil {
		return span.Stats{}, err
	}
	faults, err := g.ownErrors(ctx, s)
	if err != nil {
		return span.Stats{}, err
	}
	own := s.Plan.Believe(g.cfg.Site.Name, span.Stats{Workers: workers, Errors: faults, Taken: time.Now().UnixMilli()})
	digest := sha256.New()
	if err := json.NewEncoder(digest).Encode([]any{own.Workers, own.Errors, own.Partial}); err != nil {
		return span.Stats{}, err
	}
	own.Version = hex.EncodeToString(digest.Sum(nil)[:16])
	if x.own == nil {
		x.own = map[string]span.Stats{}
	}
	x.own[s.ID] = own
	return own, nil
}

// ownWorkers lists those of this site with their heartbeats, always in the same order.
func (g *Gateway) ownWorkers(ctx context.Context, id string) ([]span.SiteWorker, error) {
	a, err := g.Cluster.Assignment(ctx, id)
	if a == nil || err != nil {
		return nil, err
	}
	type slot struct {
		node string
		port int64
	}
	slotOf := func(at *storm.NodeInfo) slot { return slot{at.Node, append(slices.Clip(at.Port), 0)[0]} }
	executors, given := map[slot][][2]int32{}, map[slot]storm.WorkerResources{}
	for e, at := range a.ExecutorNodePort {
		if !span.IsSiteNode(at.Node) {
			executors[slotOf(at)] = append(executors[slotOf(at)], [2]int32{int32(e[0]), int32(e[1])}) //nolint:gosec // task ids
		}
	}
	for at, r := range a.WorkerResources {
		given[slotOf(at)] = *r
	}
	var workers []span.SiteWorker
	for at, list := range executors {
		slices.SortFunc(list, func(a, b [2]int32) int { return cmp.Compare(a[0], b[0]) })
		r := given[at]
		w := span.SiteWorker{
			Supervisor: at.node, Host: a.NodeHost[at.node], Port: uint16(at.port), Executors: list, //nolint:gosec // a port
			OnHeap: r.GetMemOnHeap(), OffHeap: r.GetMemOffHeap(), CPU: r.GetCPU(),
		}
		if w.Beat, w.Written, err = g.Cluster.WorkerBeatSince(ctx, id, at.node, at.port, 0); err != nil {
			return nil, err
		}
		if len(w.Beat) == 0 {
			w.Written = 0
		}
		workers = append(workers, w)
	}
	slices.SortFunc(workers, func(a, b span.SiteWorker) int { return cmp.Compare(a.Executors[0][0], b.Executors[0][0]) })
	return workers, nil
}

// ownErrors has those that workers of this site reported. Any that is not readable is left out: users' code writes them.
func (g *Gateway) ownErrors(ctx context.Context, s span.Span) (map[string][]*storm.ErrorInfo, error) {
	faulty, err := g.Cluster.Faulty(ctx, s.ID)
	if err != nil {
		return nil, err
	}
	all := map[string][]*storm.ErrorInfo{}
	for _, c := range s.Plan.Components {
		if !faulty[c.ID] {
			continue
		}
		if all[c.ID], _ = g.Cluster.Errors(ctx, s.ID, c.ID); len(all[c.ID]) > 0 {
			continue
		}
		if last, _ := g.Cluster.LastError(ctx, s.ID, c.ID); last != nil { // it alone outlasts its worker
			all[c.ID] = []*storm.ErrorInfo{last}
		}
	}
	return all, nil
}

// keepStatsOf stores a peer's statistics of all common topologies again and again.
func (g *Gateway) keepStatsOf(ctx context.Context, peer string) {
	complaints := rate.Sometimes{Interval: time.Minute}
	var stored map[string]span.Stats
	for clock.Wait(ctx, statsEvery) == nil {
		next, heard := map[string]span.Stats{}, map[string]span.Heard{}
		for _, s := range g.sharedWith(peer) {
			have, known := stored[s.ID]
			if !known { // what the gateway before this one has stored; without it all is asked for
				have, _, _ = g.Cluster.SiteStatsSince(ctx, s.ID, peer, 0)
			}
			at := max(have.Taken, g.stats.heardOf(peer, s.ID).Time)
			if fresh, err := g.fetchStats(ctx, peer, s, have); err == nil {
				have, at = fresh, time.Now().UnixMilli()
			} else if at != 0 && !errors.Is(err, sites.ErrAway) && ctx.Err() == nil {
				complaints.Do(func() {
					g.Log.Warn("statistics of another site not taken", zap.String("site", peer), zap.String("topology_id", s.ID), zap.Error(err))
				})
			}
			next[s.ID], heard[s.ID] = have, span.Heard{Time: at, Partial: have.Partial}
		}
		stored = next
		g.stats.heard.Store(peer, heard)
	}
}

// fetchStats asks a peer what has changed since have, and stores that.
func (g *Gateway) fetchStats(ctx context.Context, peer string, s span.Span, have span.Stats) (span.Stats, error) {
	placement := s.Plan.Placement.Version()
	if have.Placement != placement { // what was not believed then may be true now
		have.Version = ""
	}
	var answer span.Stats
	stream, err := g.mesh.Open(ctx, peer, statsKind, have.Question(s.ID), &answer)
	if err != nil {
		return have, err
	}
	stream.End()
	if have.Version != "" && answer.Version == have.Version {
		return have, nil
	}
	whole, ok := have.Complete(answer)
	switch {
	case !ok && len(have.Workers) > 0:
		return g.fetchStats(ctx, peer, s, span.Stats{})
	case !ok:
		return have, errors.New("they lack a heartbeat that they name")
	}
	whole.Taken = time.Now().UnixMilli()
	whole = s.Plan.Believe(peer, whole)
	return whole, g.Cluster.SetSiteStats(ctx, s.ID, peer, whole)
}
