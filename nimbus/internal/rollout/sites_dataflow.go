// SPDX-License-Identifier: Apache-2.0

// The update of a dataflow that runs in several sites.
//
// Each site switches when it learns of the new version, and its edges connect only to the same version. An outbox keeps its backlog in
// keyed state, so the new inbox reads what the old outbox has written. A member checks a version only after it has ended the old one, and
// the home therefore refuses beforehand what it can tell from the two builds.

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/format/statetype"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// checkDataflowSites refuses a version that cannot continue from the states and the backlogs of t. It takes those to have the types of t's
// build, so t must have been healthy.
func (c *Controller) checkDataflowSites(ctx context.Context, t, next *model.Topology) error {
	if err := checkStages(t.Code.User, next.Code.User); err != nil {
		return err
	}
	report, err := c.Sites.Report(ctx)
	if err != nil {
		return err
	}
	if err := checkAddedSites(t, next.Code.User, report.Holdings); err != nil {
		return err
	}
	crossings, err := c.crossingsOf(ctx, t)
	if err != nil {
		return err
	}
	return checkEdges(t.Code.User, next.Code.User, !t.MultiSite.Order.Active, crossings)
}

func (c *Controller) crossingsOf(ctx context.Context, t *model.Topology) ([]monitor.Crossing, error) {
	all, err := c.Statistics.AllSites(ctx, t)
	if err != nil {
		return nil, err
	}
	return all.Dataflow(func(*stats.Worker) bool { return true }).Crossings, nil
}

// checkStages compares the stages that both builds have.
func checkStages(old, next *storm.StormTopology) error {
	from, to := topology.StageSetting(old, topology.SiteKey), topology.StageSetting(next, topology.SiteKey)
	stages := topology.StagesOf(next)
	for _, was := range topology.StagesOf(old) {
		i := slices.IndexFunc(stages, func(s topology.Stage) bool { return s.Component == was.Component })
		if i < 0 {
			continue
		}
		if site := to[was.Component]; site != "" && site != from[was.Component] {
			return fmt.Errorf("operator %q has its state in site %s, and cannot move to site %s; give it a new name", was.Name, from[was.Component], site)
		}
		if problem := model.ReplacementProblem(was, stages[i]); problem != "" {
			return fmt.Errorf("the state of operator %q in site %s %s", was.Name, from[was.Component], problem)
		}
	}
	return nil
}

// checkAddedSites refuses to add a site that has kept its end of an edge from an earlier version. The other end starts empty, so the edge
// would halt.
func checkAddedSites(t *model.Topology, next *storm.StormTopology, holdings []span.Holding) error {
	sites := topology.StageSetting(next, topology.SiteKey)
	outboxes, inboxes := topology.StageSetting(next, topology.InboxKey), topology.StageSetting(next, topology.EdgeTypesKey)
	for _, h := range holdings {
		own := h.Home == t.MultiSite.Home && h.Topology == t.Name() && !h.Removed && h.Site == sites[h.Component]
		if own && !t.MultiSite.Plan.Placement.Has(h.Site) && cmp.Or(outboxes[h.Component], inboxes[h.Component]) != "" {
			return fmt.Errorf("site %s still has the state of %s from an earlier version, so that edge would halt; "+
				"delete the job's state in that site with gust state rm %s --all-machines, with --owner if another topology there has this name, "+
				"and try again after a few seconds", h.Site, h.Component, t.Name())
		}
	}
	return nil
}

// describeDiscards returns the warnings about the components of t whose states next abandons. A site that leaves a dataflow never receives
// that version, and so deletes nothing.
func describeDiscards(t, next *model.Topology, discards []string) (warnings []string) {
	var deleted []string
	sites, kept := topology.StageSetting(t.Code.User, topology.SiteKey), map[string][]string{}
	for _, id := range discards {
		if site := sites[id]; site != "" && next.MultiSite != nil && !next.MultiSite.Plan.Placement.Has(site) {
			kept[site] = append(kept[site], id)
		} else {
			deleted = append(deleted, id)
		}
	}
	if len(deleted) > 0 {
		warnings = append(warnings, fmt.Sprintf("the keyed state of %s is deleted at the switch, so this version is not rolled back automatically",
			strings.Join(deleted, ", ")))
	}
	for _, site := range slices.Sorted(maps.Keys(kept)) {
		warnings = append(warnings, fmt.Sprintf("site %s leaves the job, and keeps the state of %s until you delete it there with gust state rm --all-machines",
			site, strings.Join(kept[site], ", ")))
	}
	return warnings
}

// checkEdges refuses a build that could not read what an edge carries now, unless the job is paused and that edge is empty. A halted edge
// is left out, because its backlog may be that of another build.
func checkEdges(old, next *storm.StormTopology, paused bool, crossings []monitor.Crossing) error {
	before, after := topology.StageSetting(old, topology.EdgeTypesKey), topology.StageSetting(next, topology.EdgeTypesKey)
	for _, inbox := range slices.Sorted(maps.Keys(after)) {
		var c monitor.Crossing
		if i := slices.IndexFunc(crossings, func(c monitor.Crossing) bool { return c.Inbox == inbox }); i >= 0 {
			c = crossings[i]
		}
		drained := paused && c.BacklogRecords != nil && *c.BacklogRecords == 0
		if before[inbox] == "" || drained || c.State == monitor.CrossingHalted {
			continue
		}
		if err := readable(before[inbox], after[inbox]); err != nil {
			return fmt.Errorf("the new build could not read the records that are on their way to %s (%w); "+
				"run storm deactivate, and update once that edge has no backlog", inbox, err)
		}
	}
	return nil
}

// readable takes two values of topology.EdgeTypesKey, and returns why an inbox with the second cannot read the records of the first.
func readable(written, read string) error {
	written, _ = statetype.SplitLines(written)
	read, migrations := statetype.SplitLines(read)
	if written == read {
		return nil
	}
	from, err := statetype.Parse(written)
	to, otherErr := statetype.Parse(read)
	if err := cmp.Or(err, otherErr); err != nil {
		return err
	}
	return statetype.Check(from, to, migrations)
}

// edgeTrouble finds an edge that has halted or has no connection.
func (c *Controller) edgeTrouble(ctx context.Context, t *model.Topology) (found trouble) {
	crossings, err := c.crossingsOf(ctx, t)
	if err != nil {
		return trouble{why: err.Error()}
	}
	for i := range crossings {
		if e := &crossings[i]; e.State != monitor.CrossingConnected {
			why := fmt.Sprintf("the edge from site %s to %s in site %s is %s", e.From, e.Operator, e.To, e.State)
			if e.Reason != "" {
				why += ": " + e.Reason
			}
			found = worse(found, trouble{why, e.State == monitor.CrossingHalted})
		}
	}
	return found
}
