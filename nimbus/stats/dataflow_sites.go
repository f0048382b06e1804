// SPDX-License-Identifier: Apache-2.0

// This file adds up what the parts of a dataflow in several sites have reported about the edges between them.

package stats

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/thrift/monitor"
)

// dataflowSites returns the values of Worker.Site, with this site first. That is all for a dataflow that names no sites.
func (t *Topology) dataflowSites() (sites []string) {
	for _, w := range t.Workers {
		sites = append(sites, w.Site)
	}
	if sites == nil {
		return []string{""}
	}
	slices.Sort(sites)
	return slices.Compact(sites)
}

// siteName returns the name of the site whose workers have a value of Worker.Site. Only its workers' reports have that of this site.
func (t *Topology) siteName(site string) string {
	for _, w := range t.Workers {
		if site == "" && w.Site == "" && w.Dataflow != nil {
			site = w.Dataflow.Replica.Site
		}
	}
	return site
}

// addLanes adds one worker's part of an outbox or an inbox, which is nil for any other stage.
func addLanes(s *monitor.StageGauge, part *monitor.Crossing) {
	if part != nil && s.Crossing == nil {
		s.Crossing = new(*part)
	} else if part != nil {
		s.Crossing.Add(part)
	}
}

// addCrossings adds the ends of edges that the stages of one site have. It also says which sites hold each stage back.
func addCrossings(d *monitor.Dataflow, site string, stages []monitor.StageGauge) {
	for i := range stages {
		s := &stages[i]
		if s.Site = site; s.Kind == monitor.Keyed && s.Timed && !s.Ended {
			findHoldingSites(s, stages)
		}
	}
	for i := range stages {
		s := &stages[i]
		if s.Crossing == nil {
			continue
		}
		at := slices.IndexFunc(d.Crossings, func(c monitor.Crossing) bool { return c.Outbox == s.Crossing.Outbox })
		if at < 0 {
			at, d.Crossings = len(d.Crossings), append(d.Crossings, *s.Crossing)
		} else {
			d.Crossings[at].Join(s.Crossing)
		}
		if c := &d.Crossings[at]; s.Kind == monitor.Inbox {
			c.Progress, c.Holding = s.Progress, s.Crossing.Holding
		}
	}
	slices.SortFunc(d.Crossings, func(a, b monitor.Crossing) int { return cmp.Compare(a.Outbox, b.Outbox) })
}

// findHoldingSites marks the inboxes of a keyed stage that no other input of it is behind.
func findHoldingSites(s *monitor.StageGauge, stages []monitor.StageGauge) {
	open := slices.DeleteFunc(slices.Clone(s.Inputs), func(i int) bool { return stages[i].Ended || stages[i].Reporting == 0 })
	for _, i := range open {
		in := &stages[i]
		if in.Crossing != nil && !slices.ContainsFunc(open, func(other int) bool { return stages[other].Before(in.Progress) }) {
			in.Crossing.Holding, s.HeldBySites = true, append(s.HeldBySites, in.Crossing.From)
		}
	}
	slices.Sort(s.HeldBySites)
	s.HeldBySites = slices.Compact(s.HeldBySites)
}

func boundCrossing(c *monitor.Crossing) {
	if c == nil {
		return
	}
	if c.State.Severity() < 0 {
		c.State = monitor.CrossingUnknown
	}
	cut(maxName, &c.Outbox, &c.Inbox, &c.From, &c.To, &c.Operator)
	cut(monitor.LongestReason, &c.Reason)
	within(maxCount, &c.DownMillis, &c.Bytes, c.BacklogBytes, c.BacklogRecords)
	within(maxCount, &c.ByteRate)
	c.Progress, c.Holding = monitor.Progress{}, false
}
