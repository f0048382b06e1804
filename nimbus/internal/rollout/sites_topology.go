// SPDX-License-Identifier: Apache-2.0

// The steps of a topology of spouts and bolts that runs in several sites.

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

type multiSiteTopologySteps struct{ topologySteps }

// readmit returns a copy of an earlier version with the placement in its conf. That is impossible after keyed state has slid to
// another site, or after one of its sites has been removed. The components then stay where they run now.
func (multiSiteTopologySteps) readmit(ctx context.Context, c *Controller, r restoration) (*model.Submission, error) {
	t := r.running
	code := r.code
	code.Conf[config.GustStateTakeStale] = false // That was a decision about the states of its own time.
	original := maps.Clone(code.Conf)
	if s, err := c.Intake.Readmit(ctx, t, code, r.kind); err == nil && renamesInPlace(t, s.State, r.renamed) {
		return s, nil
	}
	code.Conf = original
	sites := map[string][]string{}
	for id, now := range t.MultiSite.Plan.Placement.Sites {
		sites[cmp.Or(r.renamed[id], id)] = now
		if site := t.MultiSite.Plan.Placement.OnlySite(id); site != "" {
			sites[cmp.Or(r.renamed[id], id)] = []string{site}
		}
	}
	for id, regions := range t.MultiSite.Plan.Placement.Regions {
		sites[cmp.Or(r.renamed[id], id)] = regions
	}
	plan, err := multisite.NewPlan(code.Conf, code.System, code.Tasks)
	if err == nil {
		code.Conf, err = plan.Pinned(code.Conf, c.cfg.Conf, sites)
	}
	if err != nil {
		return nil, err
	}
	return c.Intake.Readmit(ctx, t, code, r.kind)
}

// renamesInPlace reports whether each component that gets another name in next stays in its site.
func renamesInPlace(t, next *model.Topology, renamed map[string]string) bool {
	for from, to := range renamed {
		if !slices.Equal(t.MultiSite.Plan.Placement.WholeIn(from), next.MultiSite.Plan.Placement.WholeIn(to)) {
			return false
		}
	}
	return true
}

// check also refuses a version while one of its sites is unreachable, and if a site cannot convert its keyed states.
func (s multiSiteTopologySteps) check(ctx context.Context, c *Controller, p *proposal) error {
	if err := c.checkContent(ctx, p, discardedComponents); err != nil {
		return err
	}
	m, err := c.checkMembers(ctx, p)
	if err := cmp.Or(checkSiteConversions(p.running, p.next, p.version, m.parts), err); err != nil {
		return err
	}
	return c.checkRescale(ctx, p, s.conversion(c, p.next, p.version))
}

func (multiSiteTopologySteps) planSites(c *Controller, t *model.Topology, id string, code *model.Code) (*model.MultiSite, error) {
	return c.planInSites(t, id, code)
}

func (s multiSiteTopologySteps) beginDrain(ctx context.Context, d *driver, t *model.Topology, v *model.Versions) error {
	return cmp.Or(s.topologySteps.beginDrain(ctx, d, t, v), d.drainMembers(ctx, t.ID))
}

// drainMembers orders active members to drain, if the home does so or is held.
func (c *Controller) drainMembers(ctx context.Context, id string) error {
	t := c.Model.ByID(id)
	if t == nil || t.MultiSite.Order.Draining || !t.MultiSite.Order.Active {
		return nil
	}
	if !cluster.IsDraining(t.Base) && !t.Held {
		return nil
	}
	return c.orderDrain(ctx, t, true)
}

func (multiSiteTopologySteps) switchOver(ctx context.Context, d *driver, t *model.Topology, v *model.Versions) (waiting string, err error) {
	if waiting, err = d.awaitBuffers(ctx, t, v); err != nil {
		return "", d.giveUp(ctx, t, v, err)
	}
	if waiting != "" {
		return waiting, nil
	}
	return "", d.switchInSites(ctx, t, v, func(t, next *model.Topology) {
		if t.Readable() {
			d.drain.inherit(t, next, v.Next.Renamed)
		}
	})
}

// convert lets the members convert first.
func (s multiSiteTopologySteps) convert(ctx context.Context, d *driver, t *model.Topology, x *model.Version) (waiting, failure string, _ error) {
	waiting, failure = d.awaitMembers(ctx, t)
	switch {
	case waiting != "":
		return waiting, "", clock.Wait(ctx, slowPoll)
	case failure != "":
		return "", failure, nil
	}
	return d.convertIfDue(ctx, t, x, s.conversion)
}

// awaitMembers is their part of step 5. It returns what the held version t is waiting for, or why it cannot start.
func (d *driver) awaitMembers(ctx context.Context, t *model.Topology) (waiting, failure string) {
	m, err := d.membersOf(ctx, t, t)
	absent := absentAmong(m.parts)
	if err != nil {
		absent = err.Error()
	}
	switch {
	case d.lasted("members", absent != "") >= admitWithin:
		return "", absent
	case absent != "":
		return absent, ""
	}
	return conversionAmong(m.parts)
}

func (multiSiteTopologySteps) conversion(_ *Controller, t *model.Topology, x *model.Version) rescale.Options {
	return conversionInSite(t, x)
}

func (s multiSiteTopologySteps) observe(ctx context.Context, d *driver, t *model.Topology, now *stats.Topology, e *evidence) error {
	if err := s.topologySteps.observe(ctx, d, t, now, e); err != nil {
		return err
	}
	e.work = worse(e.work, boltTrouble(now.Components(stats.AllTime, false)))
	members, _ := d.membersTrouble(ctx, t)
	e.workers = worse(e.workers, members)
	return nil
}

func (multiSiteTopologySteps) partTrouble(ctx context.Context, d *driver, t *model.Topology, now *stats.Topology, window time.Duration) (trouble, error) {
	found := d.workerTrouble(t, now, max(window, errorMemory))
	d.rememberTuples(t, now, false)
	if d.trial.death.why != "" && d.trial.completedAt.IsZero() {
		found = trouble{why: d.trial.death.why, fatal: true}
	}
	if starting, _ := startingComponents(now); starting != "" && t.Base.Status == storm.TopologyStatus_ACTIVE {
		found = worse(found, trouble{why: notStarted + starting})
	}
	if idle := d.trial.idleSuccessor(t, now); idle != "" && d.trial.death.why != "" && t.Base.Status == storm.TopologyStatus_ACTIVE {
		found = worse(found, trouble{why: "the worker on " + idle + " has handled no tuple since " + d.trial.death.why})
	}
	work, err := d.workTrouble(ctx, t, now)
	work = worse(work, boltTrouble(now.Components(stats.AllTime, false)))
	work.fatal = d.lasted("up", found.why == "") >= window && work.fatal
	return worse(found, work), err
}

// boltTrouble looks at the bolts' totals in one site of several. No spout hears of the failure of a tuple that has come from another site.
func boltTrouble(components map[string]*stats.Component) (found trouble) {
	for _, id := range slices.Sorted(maps.Keys(components)) {
		if own := tupleTrouble(components[id].Sum); own.why != "" && !components[id].Spout {
			found = worse(found, trouble{why: fmt.Sprintf("the bolt %s fails more tuples than it acks", id), fatal: own.fatal})
		}
	}
	return found
}
