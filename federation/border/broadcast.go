// SPDX-License-Identifier: Apache-2.0

// This file copies the tuples of a broadcast to the regions of their bolts.
//
// A worker sends a tuple for a regional bolt to one region (multisite.Location.From), and another copy to topology.BroadcastID. The
// gateway turns that copy into one for each task in each other region. Every buffered tuple for a regional bolt names its region, so it
// keeps its destination when a slide or an update re-routes it.

package border

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/topology"
)

// regionShift is the position of wireTuple.region in the number of a batch that also has the task.
const regionShift = 16

// broadcasts describes the broadcasts of a plan.
type broadcasts struct {
	// copier is the first task of topology.BroadcastID, or 0.
	copier uint64
	// receivers has the regional bolts of each stream, by the first task of its component and by its id.
	receivers map[[2]uint64][]multisite.Component
}

func broadcastsOf(p multisite.Plan) broadcasts {
	all := broadcasts{receivers: map[[2]uint64][]multisite.Component{}}
	if i := slices.IndexFunc(p.Components, func(c multisite.Component) bool { return c.ID == topology.BroadcastID }); i >= 0 {
		all.copier = uint64(p.Components[i].First)
	}
	for _, b := range p.Broadcasts {
		from, _ := p.Component(b.From) // An unknown component has no stream and no regions.
		to, _ := p.Component(b.To)
		if p.Placement.IsRegional(to.ID) {
			key := [2]uint64{uint64(from.First), uint64(slices.Index(from.Streams, b.Stream) + 1)}
			all.receivers[key] = append(all.receivers[key], to)
		}
	}
	return all
}

// regionOf returns the wireTuple.region that stands for a site, or 0 if the task is not regional or does not run there.
func (t *task) regionOf(site string) uint64 {
	if !t.at.Regional {
		return 0
	}
	return uint64(slices.Index(t.at.Sites, site) + 1)
}

// destination returns the site of a tuple with a wireTuple.region, or "" if the task has no such region.
func (t *task) destination(region uint64) string {
	switch {
	case region == 0:
		return t.site
	case t.at.Regional && region <= uint64(len(t.at.Sites)):
		return t.at.Sites[region-1]
	}
	return ""
}

// isForRegions reports whether a worker's tuple for a task must pass through copies.
func (t *tasks) isForRegions(id uint64) bool {
	if id == 0 || id >= uint64(len(t.all)) {
		return false
	}
	return id == t.broadcasts.copier || t.all[id].at.Regional
}

// copies returns the tuples that stand for one that a worker of the site here has sent.
func (t *tasks) copies(c wireTuple, here string) (all []wireTuple) {
	if c.task != t.broadcasts.copier {
		to := &t.all[c.task]
		c.region = to.regionOf(to.at.From(here))
		return []wireTuple{c}
	}
	if t.streamOf(&c) == "" {
		return nil
	}
	for _, bolt := range t.broadcasts.receivers[[2]uint64{uint64(t.all[c.source].first), c.stream}] {
		to := &t.all[bolt.First]
		for _, site := range to.at.Sites {
			if site == to.at.From(here) {
				continue
			}
			c.region = to.regionOf(site)
			for task := bolt.First; task <= bolt.Last; task++ {
				c.task = uint64(task)
				all = append(all, c)
			}
		}
	}
	return all
}

// addCopies is add for such a tuple. Each copy gets a share of the anchors, so the tree is complete only when all copies are on the disk.
func (r *workerReader) addCopies(ctx context.Context, c *wireTuple, anchors []byte) error {
	copies := r.tasks.copies(*c, r.cfg.Site)
	if len(copies) == 0 { // The channel's check refuses it.
		return r.enqueue(ctx, c, anchors, int32(c.task))
	}
	rest := slices.Clone(anchors)
	for i := range copies {
		share := rest
		if i < len(copies)-1 {
			share = splitEdges(rest)
		}
		if err := r.enqueue(ctx, &copies[i], share, int32(c.task)); err != nil {
			return err
		}
	}
	return nil
}

// splitEdges returns encoded anchors with random edge ids, and changes those in rest so that the XOR of both is what rest had.
func splitEdges(rest []byte) (share []byte) {
	share = slices.Clone(rest)
	for at := anchorSize / 2; at < len(rest); at += anchorSize {
		edge := rand.Uint64()
		binary.LittleEndian.PutUint64(share[at:], edge)
		binary.LittleEndian.PutUint64(rest[at:], binary.LittleEndian.Uint64(rest[at:])^edge)
	}
	return share
}

// blocksRegions reports whether the channel to a region is full. The caller holds mu.
func (p *pressure) blocksRegions(t *tasks) bool {
	for ch := range p.full {
		if t.all[ch.Bolt].at.Regional {
			return !p.paused
		}
	}
	return false
}

// regionIn returns the region that a tuple of an earlier version has in this one. kept is false if the tuple is the copy for a region that
// has been removed. A bolt that is no longer regional gets only the copy for the first region other than here.
func (h *hop) regionIn(t *tasks, old uint64, here string) (region uint64, kept bool) {
	to := &t.all[h.task]
	if !to.at.Regional {
		first := slices.IndexFunc(h.regions, func(site string) bool { return site != here })
		return 0, old == 0 || first < 0 || old == uint64(first+1)
	}
	site := to.at.From(here)
	if old > 0 && old <= uint64(len(h.regions)) {
		site = h.regions[old-1]
	}
	return to.regionOf(site), to.at.Has(site)
}
