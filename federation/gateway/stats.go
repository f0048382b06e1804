// SPDX-License-Identifier: Apache-2.0

// This file exchanges the statistics of multi-site topologies between their members. The gateways read them from one cluster
// state and write them to the other, so no Nimbus takes part.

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

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	statsKind = "stats"
	// statsInterval is how often each member is polled. However often peers ask, a topology's statistics are read from the cluster
	// state at most twice in that time.
	statsInterval = 2 * time.Second
)

// statsExchange is the state of the exchange of statistics. The zero value is ready to use.
type statsExchange struct {
	// ownMu guards own, which caches this site's statistics by topology id. It is held while they are read from the cluster state,
	// so that concurrent requests share one read.
	ownMu sync.Mutex
	own   map[string]multisite.Stats
	// freshness maps a peer's name to a map[string]multisite.Heard by topology id. The inner maps are never changed in place.
	freshness sync.Map
}

// freshnessOf reports when a peer's statistics of a topology were last confirmed, and whether they are partial.
func (x *statsExchange) freshnessOf(peer, id string) multisite.Heard {
	all, _ := x.freshness.Load(peer)
	byID, _ := all.(map[string]multisite.Heard)
	return byID[id]
}

// sharedWith returns the running topologies of which peer is a member.
func (g *Gateway) sharedWith(peer string) []multisite.Record {
	return slices.DeleteFunc(slices.Clone(g.topologies()), func(s multisite.Record) bool { return s.Ended || !s.Plan.Placement.Has(peer) })
}

// serveStats answers a member's request with the statistics that it does not have yet.
func (g *Gateway) serveStats(ctx context.Context, c *sites.Call) error {
	var q multisite.StatsQuestion
	if err := c.Question(&q); err != nil {
		return err
	}
	for _, s := range g.sharedWith(c.From.Name) {
		if s.ID != q.ID {
			continue
		}
		own, err := g.ownStats(ctx, s)
		if err != nil {
			g.Log.Debug("cannot read the statistics for another site", zap.String("topology_id", s.ID), zap.Error(err))
			return fmt.Errorf("site %s cannot read its statistics", g.cfg.Site.Name)
		}
		return c.Answer(own.Answer(q))
	}
	return fmt.Errorf("site %s shares no topology %s with site %s", g.cfg.Site.Name, q.ID, c.From.Name)
}

// ownStats returns this site's statistics of a topology. Their version is a hash of the content, so a peer can tell that
// nothing has changed.
func (g *Gateway) ownStats(ctx context.Context, s multisite.Record) (multisite.Stats, error) {
	x := &g.stats
	x.ownMu.Lock()
	defer x.ownMu.Unlock()
	maps.DeleteFunc(x.own, func(_ string, old multisite.Stats) bool {
		return time.Since(time.UnixMilli(old.Taken)).Abs() > statsInterval/2
	})
	if own, ok := x.own[s.ID]; ok {
		return own, nil
	}
	workers, err := g.ownWorkers(ctx, s.ID)
	if err != nil {
		return multisite.Stats{}, err
	}
	componentErrors, err := g.ownErrors(ctx, s)
	if err != nil {
		return multisite.Stats{}, err
	}
	own := s.Plan.Believe(g.cfg.Site.Name, multisite.Stats{Workers: workers, Errors: componentErrors, Taken: time.Now().UnixMilli()})
	digest := sha256.New()
	if err := json.NewEncoder(digest).Encode([]any{own.Workers, own.Errors, own.Partial}); err != nil {
		return multisite.Stats{}, err
	}
	own.Version = hex.EncodeToString(digest.Sum(nil)[:16])
	if x.own == nil {
		x.own = map[string]multisite.Stats{}
	}
	x.own[s.ID] = own
	return own, nil
}

// ownWorkers lists the topology's workers in this site with their heartbeats. The order is stable, because it affects the
// version.
func (g *Gateway) ownWorkers(ctx context.Context, id string) ([]multisite.SiteWorker, error) {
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
		if !multisite.IsSiteNode(at.Node) {
			executors[slotOf(at)] = append(executors[slotOf(at)], [2]int32{int32(e[0]), int32(e[1])})
		}
	}
	for at, r := range a.WorkerResources {
		given[slotOf(at)] = *r
	}
	var workers []multisite.SiteWorker
	for at, list := range executors {
		slices.SortFunc(list, func(a, b [2]int32) int { return cmp.Compare(a[0], b[0]) })
		r := given[at]
		w := multisite.SiteWorker{
			Supervisor: at.node,
			Host:       a.NodeHost[at.node],
			Port:       uint16(at.port),
			Executors:  list,
			OnHeap:     r.GetMemOnHeap(),
			OffHeap:    r.GetMemOffHeap(),
			CPU:        r.GetCPU(),
		}
		w.Beat, w.Written, err = g.Cluster.WorkerBeatSince(ctx, id, at.node, at.port, 0)
		if err != nil {
			return nil, err
		}
		if len(w.Beat) == 0 {
			w.Written = 0
		}
		workers = append(workers, w)
	}
	slices.SortFunc(workers, func(a, b multisite.SiteWorker) int { return cmp.Compare(a.Executors[0][0], b.Executors[0][0]) })
	return workers, nil
}

// ownErrors returns the errors that this site's workers have reported, by component. Users' code writes them, so it skips those
// that it cannot read.
func (g *Gateway) ownErrors(ctx context.Context, s multisite.Record) (map[string][]*storm.ErrorInfo, error) {
	faulty, err := g.Cluster.Faulty(ctx, s.ID)
	if err != nil {
		return nil, err
	}
	all := map[string][]*storm.ErrorInfo{}
	for _, c := range s.Plan.Components {
		if !faulty[c.ID] {
			continue
		}
		all[c.ID], _ = g.Cluster.Errors(ctx, s.ID, c.ID)
		if len(all[c.ID]) > 0 {
			continue
		}
		if last, _ := g.Cluster.LastError(ctx, s.ID, c.ID); last != nil { // only the last error outlives its worker
			all[c.ID] = []*storm.ErrorInfo{last}
		}
	}
	return all, nil
}

// pollStats periodically fetches and stores a peer's statistics of every topology that both sites are members of.
func (g *Gateway) pollStats(ctx context.Context, peer string) {
	logLimit := rate.Sometimes{Interval: time.Minute}
	var stored map[string]multisite.Stats
	for clock.WaitTick(ctx, statsInterval) == nil {
		next, freshness := map[string]multisite.Stats{}, map[string]multisite.Heard{}
		for _, s := range g.sharedWith(peer) {
			have, known := stored[s.ID]
			if !known {
				// Continue from what the previous gateway process stored. If that cannot be read, everything is requested.
				have, _, _ = g.siteStore.StatsSince(ctx, s.ID, peer, 0)
			}
			at := max(have.Taken, g.stats.freshnessOf(peer, s.ID).Time)
			if fresh, err := g.fetchStats(ctx, peer, s, have); err == nil {
				have, at = fresh, time.Now().UnixMilli()
			} else if at != 0 && !errors.Is(err, sites.ErrUnreachable) && ctx.Err() == nil {
				logLimit.Do(func() {
					g.Log.Warn("cannot update the statistics of another site; retrying",
						zap.String("site", peer), zap.String("topology_id", s.ID), zap.Error(err))
				})
			}
			next[s.ID], freshness[s.ID] = have, multisite.Heard{Time: at, Partial: have.Partial}
		}
		stored = next
		g.stats.freshness.Store(peer, freshness)
	}
}

// fetchStats asks a peer for what has changed since have, validates the result against the placement, and stores it.
func (g *Gateway) fetchStats(ctx context.Context, peer string, s multisite.Record, have multisite.Stats) (multisite.Stats, error) {
	placement := s.Plan.Placement.Version()
	if have.Placement != placement { // entries that the old placement ruled out may be valid now
		have.Version = ""
	}
	var answer multisite.Stats
	stream, err := g.mesh.Open(ctx, peer, statsKind, have.Question(s.ID), &answer)
	if err != nil {
		return have, err
	}
	stream.End()
	if have.Version != "" && answer.Version == have.Version {
		return have, nil
	}
	merged, ok := have.Complete(answer)
	switch {
	case !ok && len(have.Workers) > 0:
		return g.fetchStats(ctx, peer, s, multisite.Stats{})
	case !ok:
		return have, errors.New("the site's statistics refer to a heartbeat that it did not send")
	}
	merged.Taken = time.Now().UnixMilli()
	merged = s.Plan.Believe(peer, merged)
	return merged, g.siteStore.SetStats(ctx, s.ID, peer, merged)
}
