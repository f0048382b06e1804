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
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/statetype"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

type multiSiteDataflowSteps struct{ dataflowSteps }

func (multiSiteDataflowSteps) check(ctx context.Context, c *Controller, p *proposal) error {
	if historyOf(p.running, p.history).Current().Status == update.Running {
		if err := c.checkDataflowSites(ctx, p.running, p.next); err != nil {
			return err
		}
	}
	if err := c.checkContent(ctx, p, discardedOperators); err != nil {
		return err
	}
	// Each stage has keyed state, whether or not its site has reported that yet.
	if changes := changedComponents(p.running, p.next, p.version); len(changes) > 0 {
		return fmt.Errorf("%s has keyed state, which an update can neither rescale nor rename in a dataflow that spans sites", changes[0].Component)
	}
	_, err := c.checkMembers(ctx, p)
	return err
}

func (multiSiteDataflowSteps) planSites(c *Controller, t *model.Topology, id string, code *model.Code) (*model.MultiSite, error) {
	return c.planInSites(t, id, code)
}

// switchOver gives up if a site of the next version is unreachable. That would go on with the old version, whose edges lead nowhere.
func (multiSiteDataflowSteps) switchOver(ctx context.Context, d *driver, t *model.Topology, v *model.Versions) (waiting string, _ error) {
	if _, err := d.membersOf(ctx, t, d.next); err != nil {
		return "", d.giveUp(ctx, t, v, err)
	}
	return "", d.switchInSites(ctx, t, v, func(_, _ *model.Topology) {})
}

func (s multiSiteDataflowSteps) convert(ctx context.Context, d *driver, t *model.Topology, x *model.Version) (waiting, failure string, _ error) {
	return d.convertIfDue(ctx, t, x, s.conversion)
}

func (multiSiteDataflowSteps) conversion(c *Controller, t *model.Topology, x *model.Version) rescale.Options {
	return c.withProgram(conversionInSite(t, x), t, x)
}

func (s multiSiteDataflowSteps) observe(ctx context.Context, d *driver, t *model.Topology, now *stats.Topology, e *evidence) error {
	if err := s.dataflowSteps.observe(ctx, d, t, now, e); err != nil {
		return err
	}
	members, reachable := d.membersTrouble(ctx, t)
	if reachable {
		members = worse(members, d.edgeTrouble(ctx, t))
	}
	e.workers = worse(e.workers, members)
	return nil
}

func (multiSiteDataflowSteps) partTrouble(_ context.Context, d *driver, t *model.Topology, now *stats.Topology, window time.Duration) (trouble, error) {
	return worse(d.workerTrouble(t, now, max(window, reportFor)), d.dataflowTrouble(now)), nil
}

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
	own, err := c.Sites.Holdings(ctx)
	if err != nil {
		return err
	}
	if err := checkAddedSites(t, next, slices.Concat(own, report.Holdings)); err != nil {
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

// checkAddedSites refuses to add a site whose edge from an earlier version could not go on, and would halt. That is so if the site has kept
// an outbox whose inbox has lost its position. In a build that cannot continue such edges, it is so for any end that the site has kept.
func checkAddedSites(t, next *model.Topology, holdings []multisite.Holding) error {
	sites := topology.StageSetting(next.Code.User, topology.SiteKey)
	holds := func(stage string) bool {
		return slices.ContainsFunc(holdings, func(h multisite.Holding) bool {
			return h.Home == t.MultiSite.Home && h.Topology == t.Name() && h.Component == stage && h.Site == sites[stage] && !h.Removed
		})
	}
	returns := func(stage string) bool { return !t.MultiSite.Plan.Placement.Has(sites[stage]) && holds(stage) }
	inboxes := topology.StageSetting(next.Code.User, topology.InboxKey)
	for _, outbox := range slices.Sorted(maps.Keys(inboxes)) {
		inbox := inboxes[outbox]
		var kept, why string
		switch {
		case !resumable(next) && returns(outbox):
			kept = outbox
		case !resumable(next) && returns(inbox):
			kept = inbox
		case returns(outbox) && !holds(inbox):
			kept = outbox
			why = fmt.Sprintf("site %s no longer knows how much of it has arrived", sites[inbox])
		default:
			continue
		}
		return fmt.Errorf("site %s still has the state of %s from an earlier version, but %s, so that edge would halt; "+
			"delete the job's state in site %[1]s with gust state rm %[4]s --all-machines, with --owner if another topology there has this name, "+
			"and try again after a few seconds; its sources then start from their beginning",
			sites[kept], kept, cmp.Or(why, "the program was built with an older gust"), t.Name())
	}
	return nil
}

func resumable(t *model.Topology) bool { return t.Code.Conf.Bool(topology.ResumableKey, false) }

// describeDiscards returns the warnings about the components of t that next abandons, and those of them whose states are deleted. A site that
// leaves a dataflow never receives that version, and so deletes nothing. The inboxes that read it keep their positions.
func describeDiscards(t, next *model.Topology, abandoned []string) (warnings, deleted []string) {
	sites := topology.StageSetting(t.Code.User, topology.SiteKey)
	remaining := topology.StageSetting(next.Code.User, topology.SiteKey)
	inboxes := topology.StageSetting(t.Code.User, topology.EdgeTypesKey)
	kept := map[string][]string{}
	for _, id := range abandoned {
		switch site := sites[id]; {
		case site != "" && next.MultiSite != nil && !next.MultiSite.Plan.Placement.Has(site):
			kept[site] = append(kept[site], id)
		case inboxes[id] == "" || !resumable(t) || !resumable(next) || !topology.ReadsAbsentSite(id, remaining):
			deleted = append(deleted, id)
		}
	}
	if len(deleted) > 0 {
		warnings = append(warnings, fmt.Sprintf("the keyed state of %s is deleted at the switch, so this version is not rolled back automatically",
			strings.Join(deleted, ", ")))
	}
	for _, site := range slices.Sorted(maps.Keys(kept)) {
		warnings = append(warnings, fmt.Sprintf("site %s leaves the job, and keeps the state of %s for %s, unless you delete it there with gust state rm --all-machines",
			site, strings.Join(kept[site], ", "), config.GustStateRetainSecs))
	}
	return warnings, deleted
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
			found = worse(found, trouble{why: why, fatal: e.State == monitor.CrossingHalted})
		}
	}
	return found
}
