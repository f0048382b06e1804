// SPDX-License-Identifier: Apache-2.0

// Adding the statistics that the gateway has stored for the other sites of a topology.

package statistics

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// These limit the total size of another site's heartbeats for one topology, in bytes: decompressed, and decoded.
const (
	maxSitePlain = 32 << 20
	maxSiteBeats = 16 << 20
)

// sitePart holds the validated statistics of another site.
type sitePart struct {
	version int64
	stats.Topology
	errors  map[string][]*storm.ErrorInfo
	sources []model.SpoutSource
}

// AllSites is like Local, but adds the executors and workers of the other sites. For an unreachable site, it uses the last
// statistics received. System tasks run in every site, so their ids repeat.
func (st *Cache) AllSites(ctx context.Context, t *model.Topology) (*model.CombinedStats, error) {
	if t.MultiSite == nil || !t.Readable() {
		own, err := st.Local(ctx, t)
		return &model.CombinedStats{Topology: own, Local: own}, err
	}
	b := st.entry(t.ID)
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := st.refresh(ctx, b, t); err != nil {
		return nil, err
	}
	for _, site := range t.MultiSite.Plan.Placement.Neighbours(t.MultiSite.Here) {
		known := cmp.Or(b.sites[site], &sitePart{})
		stored, version, err := st.Sites.StatsSince(ctx, t.ID, site, known.version)
		if err != nil {
			return nil, err
		}
		if version != known.version {
			b.sites[site], b.whole = partOf(t, site, stored), nil
			b.sites[site].version = version
		}
	}
	if b.whole == nil || b.whole.Local != b.own {
		b.whole = joinSites(b.own, b.sites)
	}
	return b.whole, nil
}

// partOf decodes a site's statistics. It validates them again, because tasks may have changed sites since the gateway stored them.
func partOf(t *model.Topology, site string, stored multisite.Stats) *sitePart {
	stored = t.MultiSite.Plan.Believe(site, stored)
	part := &sitePart{}
	part.errors, part.sources = splitSources(site, stored.Errors)
	declared := map[string][]string{topology.SystemID: topology.Streams(t.Code.System, topology.SystemID)}
	for _, c := range t.MultiSite.Plan.Components {
		declared[c.ID] = c.Streams
	}
	plainRoom, room := maxSitePlain, maxSiteBeats
	for _, their := range stored.Workers {
		var beat *stats.Beat // It stays nil if the heartbeat is missing or unreadable.
		if plainRoom > 0 && len(their.Beat) > 0 {
			plain, err := cluster.UnpackStruct(their.Beat)
			plainRoom -= len(plain)
			if err != nil {
				plainRoom = 0 // The failed attempt may have unpacked a lot, so no more are made.
			} else if beat, err = stats.Decode(plain, room); err == nil {
				room -= beat.Size
			}
		}
		w := &stats.Worker{
			Site: site, Supervisor: site + "/" + their.Supervisor, Host: their.Host, Port: int32(their.Port),
			OnHeap: their.OnHeap, OffHeap: their.OffHeap, CPU: their.CPU,
		}
		part.Workers = append(part.Workers, w)
		for _, id := range their.Executors {
			e := executorStats(t, storm.ExecutorID{int64(id[0]), int64(id[1])}, t.Code.Tasks[id[0]-1], w, beat)
			e.Counts = e.Counts.Only(func(source, stream string) bool {
				return slices.Contains(declared[cmp.Or(source, e.Component)], stream)
			})
			part.Executors = append(part.Executors, e)
		}
	}
	return part
}

func joinSites(own *stats.Topology, parts map[string]*sitePart) *model.CombinedStats {
	all := &stats.Topology{Workers: slices.Clone(own.Workers), Executors: slices.Clone(own.Executors)}
	whole := &model.CombinedStats{Topology: all, Local: own, Errors: map[string][]*storm.ErrorInfo{}}
	for _, site := range slices.Sorted(maps.Keys(parts)) {
		all.Workers = append(all.Workers, parts[site].Workers...)
		all.Executors = append(all.Executors, parts[site].Executors...)
		whole.Sources = append(whole.Sources, parts[site].sources...)
		for component, list := range parts[site].errors {
			whole.Errors[component] = append(whole.Errors[component], list...)
		}
	}
	sortStats(all)
	return whole
}
