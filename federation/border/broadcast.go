// SPDX-License-Identifier: Apache-2.0

// This file copies the tuples of a broadcast to the regions of their bolts.
//
// A worker sends a tuple for a regional bolt to one region (multisite.Location.From), and another copy to topology.BroadcastID. The gateway
// turns that copy into a tuple for each task in each other region. Every buffered tuple for a regional bolt names its region, so it keeps
// its destination when a slide or an update re-routes it.

package border

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/topology"
)

// regionShift is the bit position of wireTuple.region in the varint that holds a tuple's task and region within a batch.
const regionShift = 16

// broadcasts describes the streams of a plan that the gateway copies to every region of a regional bolt.
type broadcasts struct {
	// copier is the task of topology.BroadcastID, a bolt that no worker runs. Through it the gateway gets a copy of each tuple that an all
	// grouping sends to a regional bolt, and passes it to the other regions. It is 0 if the topology lacks that bolt.
	copier uint64
	// receivers has the regional bolts that read each broadcast stream, keyed by the first task of the emitting component and the stream's
	// id.
	receivers map[[2]uint64][]multisite.Component
}

func broadcastsOf(p multisite.Plan) broadcasts {
	all := broadcasts{receivers: map[[2]uint64][]multisite.Component{}}
	if i := slices.IndexFunc(p.Components, func(c multisite.Component) bool { return c.ID == topology.BroadcastID }); i >= 0 {
		all.copier = uint64(p.Components[i].First)
	}
	for _, b := range p.Broadcasts {
		from, _ := p.Component(b.From) // The error can be ignored, because an unknown component matches no tuple.
		to, _ := p.Component(b.To)
		if p.Placement.IsRegional(to.ID) {
			key := [2]uint64{uint64(from.First), uint64(slices.Index(from.Streams, b.Stream) + 1)}
			all.receivers[key] = append(all.receivers[key], to)
		}
	}
	return all
}

// regionOf returns the number by which a buffered tuple names one of the task's regions (wireTuple.region). It is 0 if the task is not
// regional or does not run in the site.
func (t *task) regionOf(site string) uint64 {
	if !t.at.Regional {
		return 0
	}
	return uint64(slices.Index(t.at.Sites, site) + 1)
}

// destination returns the site that gets a tuple for this task. region is the tuple's 1-based index into the task's regions, or 0 for a
// divided task. The result is "" if the task lacks that region.
func (t *task) destination(region uint64) string {
	switch {
	case region == 0:
		return t.site
	case t.at.Regional && region <= uint64(len(t.at.Sites)):
		return t.at.Sites[region-1]
	}
	return ""
}

// isForRegions reports whether the gateway must choose the regions of a worker's tuple for a task. That holds for the tasks of regional
// bolts, and for the first task of topology.BroadcastID.
func (t *tasks) isForRegions(id uint64) bool {
	if id == 0 || id >= uint64(len(t.all)) {
		return false
	}
	return id == t.broadcasts.copier || t.all[id].at.Regional
}

// copies returns the tuples to buffer for a tuple that a worker of the site here has sent. A tuple for a regional task only gets its
// region. A tuple for topology.BroadcastID becomes a tuple for each receiving task in each region that the worker does not address itself.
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

// addCopies adds the copies of a tuple for a regional bolt or for topology.BroadcastID to the next batches of their channels. The tuple's
// anchors are split among the copies, so the spout's tree is complete only when all copies are on the disk.
func (r *workerReader) addCopies(ctx context.Context, c *wireTuple, anchors []byte) error {
	copies := r.tasks.copies(*c, r.cfg.Site)
	if len(copies) == 0 { // A tuple that yields no copy is invalid, and enqueue returns the error that says why.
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

// splitEdges splits each encoded anchor in rest in two. It returns anchors with the same roots and random edge ids, and changes the edge
// ids in rest so that the XOR of each pair is the original edge id.
func splitEdges(rest []byte) (share []byte) {
	share = slices.Clone(rest)
	for at := anchorSize / 2; at < len(rest); at += anchorSize {
		edge := rand.Uint64()
		binary.LittleEndian.PutUint64(share[at:], edge)
		binary.LittleEndian.PutUint64(rest[at:], binary.LittleEndian.Uint64(rest[at:])^edge)
	}
	return share
}

// blocksRegions reports whether broadcasts get back-pressure: a channel to a regional bolt is full, and back-pressure is not paused. The
// caller holds mu.
func (p *pressure) blocksRegions(t *tasks) bool {
	for ch := range p.full {
		if t.all[ch.Bolt].at.Regional {
			return !p.paused
		}
	}
	return false
}

// regionIn translates the region number old, of a tuple that an earlier version has buffered, into the current version's numbering. kept is
// false if the tuple is a broadcast's copy that is no longer needed, because its region has been removed or its bolt is no longer regional.
// A bolt that is no longer regional needs just one copy, and keeps the copy for the first former region other than this site.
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
