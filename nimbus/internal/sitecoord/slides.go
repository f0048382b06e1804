// SPDX-License-Identifier: Apache-2.0

// Slides: checking and storing the next placement, whether it was decided here or in another site.

package sitecoord

import (
	"cmp"
	"context"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
)

// slide computes and checks the next placement, and stores it unless this is a dry run. The other sites adopt it when their gateways
// see it.
func (co *Coordinator) slide(ctx context.Context, r multisite.Slide) (none multisite.Slid, _ error) {
	if err := co.Leader.AssertLeader(); err != nil {
		return none, err
	}
	if err := co.checkGatewayTerm(ctx, r.GatewayTerm); err != nil {
		return none, err
	}
	co.awaitGrant(ctx, r.To)
	co.mu.Lock()
	defer co.mu.Unlock()
	t := cmp.Or(co.Model.ByID(r.Topology), co.Model.BySiteName(r.Topology))
	if t == nil || !t.Readable() {
		return none, apierr.UnknownName(r.Topology)
	}
	if t.IsDataflow() {
		return none, apierr.Invalid("Topology %s is a dataflow, which cannot slide to another site, because its program names the site of each operator", t.Name())
	}
	if t.MultiSite == nil {
		return none, apierr.Invalid(`Topology %s does not span sites; submit it with gust.topology.sites, if only with {"*": %q}`, t.Name(), co.cfg.Site.Name)
	}
	if last := t.MultiSite.Answered; last != nil && last.Request == r.Request {
		return multisite.Slid{ID: t.ID, Placement: last.Placement}, nil
	}
	if err := co.addGatewayReport(ctx, t, &r); err != nil {
		return none, err
	}
	next, err := t.MultiSite.Slide(t.MultiSite.Here, r)
	if err != nil {
		return none, apierr.Invalid("Topology %s: %v", t.Name(), err)
	}
	if r.To == t.MultiSite.Here {
		err = co.checkGrowth(t, next.Final())
		if err != nil && !t.AtHome() && t.MultiSite.Plan.Placement.InLastStep() { // The other members must not wait for the lost home.
			r.NoRoom = true
			next, err = t.MultiSite.Slide(t.MultiSite.Here, r)
		}
	} else {
		err = co.checkTarget(ctx, t, r.To, next.Final())
	}
	if err == nil && !r.DryRun {
		err = co.placeFor(ctx, t.ID, next, r.Request)
	}
	return multisite.Slid{ID: t.ID, Placement: next}, err
}

// awaitGrant gives a grant that a reachable site has just made the time to appear in the gateway's report. checkTarget reports its absence.
func (co *Coordinator) awaitGrant(ctx context.Context, site string) {
	ctx, cancel := context.WithTimeout(ctx, 2*sitestore.ReportInterval)
	defer cancel()
	for {
		report, err := co.Sites.Report(ctx)
		terms, heard := report.Terms[site]
		if err != nil || !heard || terms.Run || clock.Wait(ctx, sitestore.ReportInterval/10) != nil {
			return
		}
	}
}

// checkTarget refuses a placement that the target site would refuse, according to its last report. Only this home site's topologies
// count against its quota there, so the sum of CheckQuota can be computed here.
func (co *Coordinator) checkTarget(ctx context.Context, t *model.Topology, site string, p multisite.Placement) error {
	report, err := co.Sites.Report(ctx)
	if err != nil {
		return err
	}
	switch terms, heard := report.Terms[site]; {
	case co.cfg.Directory.Peers()[site].Unaccepted:
		return apierr.Invalid("Topology %s cannot slide: %v", t.Name(), sites.NotAccepted(t.MultiSite.Here, site))
	case report.Stale || !heard:
		return apierr.Invalid("Site %s is not a peer, or is unreachable; see gust site ls", site)
	case !terms.Run:
		return apierr.Invalid("Site %s does not let site %s run topologies; its operator can allow that with gust site grant", site, t.MultiSite.Here)
	}
	if err := co.checkMemberRelease(t, site, &report); err != nil {
		return err
	}
	parts := map[string]multisite.Part{}
	for _, part := range report.Parts {
		if part.Site == site {
			parts[part.Topology] = part
		}
	}
	own, old := parts[t.ID], t.MultiSite.Plan.Placement
	if own.Refused != "" && own.Placement != old.Version() {
		return apierr.Invalid("Site %s refuses its part of topology %s: %q", site, t.Name(), own.Refused)
	}
	all := workersIn(t, site, p, own)
	if own.Placement != "" && all <= workersIn(t, site, old, own) {
		return nil
	}
	for _, other := range co.Model.All() {
		if other.MultiSite == nil || other.MultiSite.Home != t.MultiSite.Home || other.ID == t.ID || !other.Readable() {
			continue
		}
		if at, part := other.MultiSite.Plan.Placement, parts[other.ID]; at.Has(site) && (part.Placement != "" || part.Refused == "") {
			all += workersIn(other, site, at, part)
		}
	}
	return withinQuota(t.MultiSite.Home, site, all, report.Terms[site].Workers)
}

// workersIn returns the number of workers that another site counts for its part under a placement. That site admits a part as it was
// submitted, and applies rebalances afterwards.
func workersIn(t *model.Topology, site string, p multisite.Placement, part multisite.Part) int {
	asked := multisite.Workers(t.Code.Conf, site)
	if r := t.MultiSite.Order.Rebalance; r != nil && part.Placement != "" && part.Refused == "" {
		asked = cmp.Or(r.GetNumWorkers(), asked)
	}
	return seenFrom(t, site, p, asked).MinWorkers()
}

// seenFrom returns the topology as the given site would have it under a placement.
func seenFrom(t *model.Topology, site string, p multisite.Placement, workers int32) *model.Topology {
	s, base := *t.MultiSite, *t.Base
	s.Here, s.Plan.Placement, base.NumWorkers = site, p, workers
	there := &model.Topology{ID: t.ID, MultiSite: &s, Base: &base}
	there.SetCode(t.Code)
	return there
}

// checkGrowth checks a placement against this site's quota if it needs another worker here, for tasks of a second engine.
func (co *Coordinator) checkGrowth(t *model.Topology, p multisite.Placement) error {
	if next := seenFrom(t, t.MultiSite.Here, p, t.Base.NumWorkers); next.MinWorkers() > t.MinWorkers() {
		return co.CheckQuota(next, t.Base.NumWorkers)
	}
	return nil
}

// follow adopts a peer's placement if it supersedes the stored one.
func (co *Coordinator) follow(ctx context.Context, step multisite.Step) error {
	co.mu.Lock()
	defer co.mu.Unlock()
	if t := co.Model.ByID(step.ID); t != nil && t.MultiSite != nil {
		if next, ok := t.MultiSite.Follow(t.MultiSite.Here, step.Peer, step.Placement); ok {
			return co.place(ctx, t.ID, next)
		}
	}
	return nil
}

// place stores a placement and requests a pass, which updates the assignment. If Nimbus dies between the two writes, the next leader
// detects that with model.Topology.CompareWithPlacement. The caller holds mu.
func (co *Coordinator) place(ctx context.Context, id string, p multisite.Placement) error {
	return co.placeFor(ctx, id, p, "")
}

// placeFor is like place. If request is set, it stores in the same write that the placement answers that request.
func (co *Coordinator) placeFor(ctx context.Context, id string, p multisite.Placement, request string) error {
	return co.Model.Change(id, func(t *model.Topology) error {
		if t == nil || !t.Readable() {
			return apierr.UnknownID(id)
		}
		next := *t.MultiSite
		next.Plan.Placement = p
		if request != "" {
			next.Answered = &multisite.Answered{Request: request, Placement: p}
		}
		nameStates(&next.Record, t.Code.Conf)
		if err := next.Plan.Check(sites.CheckName); err != nil {
			return apierr.AsInvalid(err)
		}
		if err := co.checkGrowth(t, p); err != nil {
			return err
		}
		if err := co.allotPorts(&next); err != nil {
			return err
		}
		if err := co.writeRecord(ctx, &next.Record); err != nil {
			return err
		}
		co.Model.Update(id, func(t model.Topology) model.Topology {
			t.MultiSite = &next
			t.SetCode(t.Code)
			t.Outdated = t.Assignment != nil
			return t
		})
		co.Events.Add(cluster.Event{Kind: cluster.TasksSlid, Topology: id, Why: p.Why})
		co.Scheduling.Schedule()
		co.Replication.Wake() // The records of states that have left must be marked as stale.
		return nil
	})
}

// Work returns the recent load of every bolt in this site.
func (co *Coordinator) Work(ctx context.Context, _ struct{}) ([]multisite.Work, error) {
	if err := co.Leader.AssertLeader(); err != nil {
		return nil, err
	}
	all := []multisite.Work{}
	for _, t := range co.Model.All() {
		if t.Assignment == nil || !t.Readable() {
			continue
		}
		now, err := co.Statistics.Local(ctx, t)
		if err != nil {
			return nil, err
		}
		for _, e := range now.Executors { // a component's executors are adjacent
			sum := e.Counts.Sum(stats.TenMinutes, false)
			if sum.Executed == 0 {
				continue
			}
			if last := len(all) - 1; last < 0 || all[last].Topology != t.ID || all[last].Component != e.Component {
				request := t.Code.Requests[e.Component]
				all = append(all, multisite.Work{Topology: t.ID, Component: e.Component, MemoryMB: request.Memory(), CPU: request.CPU})
			}
			w, secs := &all[len(all)-1], float64(max(e.RecentSecs(), 1))
			w.Cores += sum.ExecuteMillis / 1000 / secs
			w.In += float64(sum.Executed) / secs
			w.Out += float64(sum.Transferred) / secs
		}
	}
	return all, nil
}

// addGatewayReport adds to a slide request which sites are unreachable and which remote replicas the target has.
func (co *Coordinator) addGatewayReport(ctx context.Context, t *model.Topology, r *multisite.Slide) error {
	report, err := co.Sites.Report(ctx)
	if err != nil || report.Stale {
		return err
	}
	for _, part := range report.Parts {
		if part.Topology == t.ID && part.Stale {
			r.Away = append(r.Away, part.Site)
		}
		if part.Topology == t.ID && part.Site == r.To {
			r.Copies = part.Copies
		}
	}
	return nil
}

// placeNext stores the next placement that the home site's gateway has computed, unless the placement has changed in the meantime.
// The only such step of another site is that of Record.WithoutLostHome.
func (co *Coordinator) placeNext(ctx context.Context, step multisite.Step) error {
	co.mu.Lock()
	defer co.mu.Unlock()
	t, next := co.Model.ByID(step.ID), step.Placement
	if t != nil && t.MultiSite != nil {
		if own, due := t.MultiSite.WithoutLostHome(co.cfg.Site.Name, ""); due && own.Version() == next.Version() {
			return co.place(ctx, t.ID, own)
		}
	}
	if t == nil || !t.AtHome() {
		return apierr.UnknownID(step.ID)
	}
	if now := t.MultiSite.Plan.Placement; next.Term != now.Term || next.Number != now.Number+1 {
		return nil
	}
	if err := co.checkGrowth(t, next.Final()); err != nil { // This is checked while the slide can still be abandoned.
		return err
	}
	return co.place(ctx, t.ID, next)
}
