// SPDX-License-Identifier: Apache-2.0

// The statistics of a whole topology: this site's, and what the gateway has stored of the other members'.

package nimbus

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// What another site's heartbeats of one topology may take together, in bytes: unpacked, and decoded.
const (
	maxSitePlain = 32 << 20
	maxSiteBeats = 16 << 20
)

// wholeStats is a topology in all its sites. It is never changed.
type wholeStats struct {
	*stats.Topology
	// own is this site's part.
	own *stats.Topology
	// errors are those of other sites, by component.
	errors map[string][]*storm.ErrorInfo
}

// sitePart is what is believed of another site.
type sitePart struct {
	version int64
	stats.Topology
	errors map[string][]*storm.ErrorInfo
}

// wholeStatsOf is statsOf with the executors and workers of other sites, as old as they are when those are away. The system's tasks run
// in each site, so their ids repeat.
func (n *Nimbus) wholeStatsOf(ctx context.Context, t *topologyState) (*wholeStats, error) {
	if t.span == nil || !t.readable() {
		own, err := n.statsOf(ctx, t)
		return &wholeStats{Topology: own, own: own}, err
	}
	b := n.stats.board(t.id)
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := n.refresh(ctx, b, t); err != nil {
		return nil, err
	}
	for _, site := range t.span.Plan.Placement.Neighbours(t.span.here) {
		known := cmp.Or(b.sites[site], &sitePart{})
		told, version, err := n.cluster.SiteStatsSince(ctx, t.id, site, known.version)
		if err != nil {
			return nil, err
		}
		if version != known.version {
			b.sites[site], b.whole = partOf(t, site, told), nil
			b.sites[site].version = version
		}
	}
	if b.whole == nil || b.whole.own != b.own {
		b.whole = joinSites(b.own, b.sites)
	}
	return b.whole, nil
}

// partOf decodes what a site has told. The gateway has checked it, but tasks may have changed sites since.
func partOf(t *topologyState, site string, told span.Stats) *sitePart {
	told = t.span.Plan.Believe(site, told)
	part := &sitePart{errors: told.Errors}
	declared := map[string][]string{topology.SystemID: topology.Streams(t.code.system, topology.SystemID)}
	for _, c := range t.span.Plan.Components {
		declared[c.ID] = c.Streams
	}
	plainRoom, room := maxSitePlain, maxSiteBeats
	for _, their := range told.Workers {
		var beat *stats.Beat // a worker whose heartbeat is none has not told
		if plainRoom > 0 && len(their.Beat) > 0 {
			plain, err := cluster.Unpack(their.Beat)
			if plainRoom -= len(plain); err != nil {
				plainRoom = 0 // it may have been a long way to that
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
			e := t.executorOf(storm.ExecutorID{int64(id[0]), int64(id[1])}, t.code.tasks[id[0]-1], w, beat)
			e.Counts = e.Counts.Only(func(source, stream string) bool {
				return slices.Contains(declared[cmp.Or(source, e.Component)], stream)
			})
			part.Executors = append(part.Executors, e)
		}
	}
	return part
}

func joinSites(own *stats.Topology, parts map[string]*sitePart) *wholeStats {
	all := &stats.Topology{Workers: slices.Clone(own.Workers), Executors: slices.Clone(own.Executors)}
	whole := &wholeStats{Topology: all, own: own, errors: map[string][]*storm.ErrorInfo{}}
	for _, site := range slices.Sorted(maps.Keys(parts)) {
		all.Workers, all.Executors = append(all.Workers, parts[site].Workers...), append(all.Executors, parts[site].Executors...)
		for component, list := range parts[site].errors {
			whole.errors[component] = append(whole.errors[component], list...)
		}
	}
	sortStats(all)
	return whole
}

// withErrors adds those of other sites to a component's errors, the newest first, and keeps as many as choice says.
func (w *wholeStats) withErrors(component string, own []*storm.ErrorInfo, choice storm.NumErrorsChoice) []*storm.ErrorInfo {
	all := append([]*storm.ErrorInfo{}, own...)
	if choice == storm.NumErrorsChoice_NONE || len(w.errors[component]) == 0 {
		return all
	}
	all = append(all, w.errors[component]...)
	slices.SortStableFunc(all, func(a, b *storm.ErrorInfo) int { return cmp.Compare(b.ErrorTimeSecs, a.ErrorTimeSecs) })
	if choice == storm.NumErrorsChoice_ONE {
		return all[:1]
	}
	return all
}
