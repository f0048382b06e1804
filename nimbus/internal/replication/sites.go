// SPDX-License-Identifier: Apache-2.0

// Relating this site's keyed states to those in other sites: publishing them, finding a remote replica for a new state, and refusing
// a submit that would start a task with an empty or stale state.

package replication

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/topology"
)

// holdings lists the states that are in use in this site, or were when their topology ended, and those that were removed.
func (s *recordSet) holdings(here string) []multisite.Holding {
	all := multisite.Holdings{}
	add := func(d stateapi.Definition, history uint64, h multisite.Holding) {
		h.Site, h.Home, h.Topology, h.Component, h.Tasks = here, multisite.HomeOf(here, d.Name), d.Topology, d.Component, d.Tasks
		all.Add(h, d.Task, history)
	}
	for name, k := range s.records {
		if k.Exists() && k.Left == "" && k.Fetch == "" {
			_, registered := s.peers[string(k.Config.Owner)]
			_, live := s.until[string(k.Config.Owner)]
			unreachable := !registered || !live || !k.Config.Opened || s.heldBack[name] || s.parked[name]
			add(k.Def, k.Config.History.ID, multisite.Holding{Unreachable: unreachable, Regional: k.Regional})
		}
	}
	for name, claims := range s.claims {
		if w := s.recordOf(name); !w.Exists() && len(w.Rivals(claims)) > 0 {
			add(claims[0].Def, 0, multisite.Holding{Unreachable: true})
		}
	}
	for _, r := range s.removals {
		if len(r.Discarded) > 0 {
			add(r.Def, r.Discarded[len(r.Discarded)-1].ID, multisite.Holding{Removed: true})
		}
	}
	return all.List()
}

// isRegional returns the SetRecord.Regional of a state. It stays as it is unless a task of a running topology uses the state.
func (s *recordSet) isRegional(w replica.SetRecord) bool {
	if s.sides == nil || !w.Exists() {
		return w.Regional
	}
	t := s.sides.find(w.Def.Topology)
	if t == nil || t.Held || t.IsRegionalState(w.Def.Name) == w.Regional {
		return w.Regional
	}
	if abroad, _, ok := t.SiteOfState(w.Def); !ok || abroad != "" {
		return w.Regional
	}
	return !w.Regional
}

// publishHoldings stores the list of this site's states for the gateway, if it has changed.
func (rc *Controller) publishHoldings(ctx context.Context, s *recordSet) error {
	own := rc.currentSnapshot().holdings
	if rc.cfg.SiteName == "" || s.published != nil && reflect.DeepEqual(own, *s.published) {
		return nil
	}
	if err := rc.Sites.SetHoldings(ctx, own); err != nil {
		return err
	}
	s.published = &own
	return nil
}

// replicaSite names the site whose gateway may hold a replica of a state that is about to begin here, or "".
func (rc *Controller) replicaSite(d stateapi.Definition, elsewhere []multisite.Holding) string {
	t := rc.Model.ByName(d.Topology)
	if abroad, _, ok := t.SiteOfState(d); !ok || abroad != "" || t.MultiSite == nil || t.IsRegionalState(d.Name) {
		return ""
	}
	if standby := t.MultiSite.Plan.Placement.Standbys[t.MultiSite.Here]; standby != "" {
		return standby
	}
	for _, h := range elsewhere {
		trusted := t.MultiSite.Plan.Placement.Has(h.Site) || h.Site == rc.cfg.Conf.String(config.GustSiteStandby, "") // any peer can claim to have one
		if trusted && h.For == t.MultiSite.Here && h.Has(t.MultiSite.Home, d) {
			return h.Site
		}
	}
	return ""
}

const (
	// loadTimeout limits how long a submit waits for a new leader to read the replica-set records.
	loadTimeout = 10 * time.Second
	// reportsLag limits how long an update waits for the sites to report the states that a slide has moved.
	reportsLag  = 10 * time.Second
	reportsPoll = 200 * time.Millisecond
)

// CheckOtherSites refuses a new topology if one of its tasks would start with an empty or stale state while its current state is in
// another site.
func (rc *Controller) CheckOtherSites(ctx context.Context, t *model.Topology) error {
	here := rc.cfg.SiteName
	if here == "" {
		return nil
	}
	waiting, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	for rc.snapshot.Load() == nil {
		if err := clock.Wait(waiting, 10*time.Millisecond); err != nil {
			return apierr.Invalid("Topology %s is not submitted, because Nimbus has not yet read where keyed states are; try again", t.Name())
		}
	}
	if err := rc.checkStale(t); err != nil || t.MultiSite != nil && !t.AtHome() || t.Code.Conf.Bool(config.GustStateTakeStale, false) {
		return err
	}
	all, err := rc.settledHoldings(ctx, t, rc.Model.ByName(t.Name()))
	if err != nil {
		return err
	}
	if err := submissionOf(t, here).Check(all); err != nil {
		return refuseMove(t.Name(), t.IsDataflow() && t.MultiSite != nil, err)
	}
	return nil
}

// settledHoldings returns the holdings of all sites for the check of t. The sites' reports lag behind a slide, so it waits for up to
// reportsLag while they contradict both t and running, the version that t replaces. running may be nil.
func (rc *Controller) settledHoldings(ctx context.Context, t, running *model.Topology) ([]multisite.Holding, error) {
	here := rc.cfg.SiteName
	mayHaveSlid := running != nil && running.MultiSite != nil && running.Code != nil
	waiting, cancel := context.WithTimeout(ctx, reportsLag)
	defer cancel()
	for {
		report, err := rc.Sites.Report(ctx)
		if err != nil {
			return nil, err
		}
		all := slices.Concat(rc.currentSnapshot().holdings, report.Holdings)
		contradicts := func(t *model.Topology) bool { return submissionOf(t, here).Check(all) != nil }
		lags := mayHaveSlid && contradicts(t) && contradicts(running)
		if !lags || clock.Wait(waiting, reportsPoll) != nil {
			return all, nil
		}
	}
}

func submissionOf(t *model.Topology, here string) multisite.Submission {
	s := multisite.Submission{
		Home: here, Topology: t.Name(), Spans: t.MultiSite != nil, Sites: func(id string) []string { return sitesOf(t, id, here) },
		DropsChanged: t.Code.Conf.String(config.GustStateOnChange, refuseChange) == dropChanged,
	}
	if t.MultiSite != nil {
		s.Regions = t.MultiSite.Plan.Placement.Regions
	}
	return s
}

// refuseMove explains an error of multisite.Submission.Check. Its advice does not apply to a dataflow whose program names the sites.
func refuseMove(name string, namesSites bool, err error) error {
	if namesSites {
		return apierr.Invalid("Dataflow %s is not submitted: %v. An operator cannot move to another site; give it a new name, "+
			"and list its old stages in Dataflow.Removed", name, errors.Unwrap(err))
	}
	return apierr.Invalid("Topology %s is not submitted: %v", name, err)
}

// sitesOf returns the site of each task of one of the user's components.
func sitesOf(t *model.Topology, id, here string) (sites []string) {
	if t.MultiSite == nil {
		for _, component := range t.Code.Tasks {
			if component == id && id != topology.CheckpointID { // every site has a checkpoint spout of its own
				sites = append(sites, here)
			}
		}
		return sites
	}
	c, err := t.MultiSite.Plan.Component(id)
	for task := c.First; err == nil && task <= c.Last; task++ {
		sites = append(sites, t.MultiSite.Plan.Placement.SiteOf(c, task))
	}
	return sites
}

// newerSite returns the site that has a newer version of a record's state, or "". The mark outlives the topology, so that a later
// submit can be refused.
func (rc *Controller) newerSite(w replica.SetRecord) string {
	switch abroad, stamp, ok := rc.Model.ByName(w.Def.Topology).SiteOfState(w.Def); {
	case ok && abroad != "" && stamp != "":
		return abroad
	case ok && abroad == "" && (stamp == "" || stamp == w.Came):
		return ""
	}
	return w.Left
}

// checkStale refuses a new topology if one of its tasks would start from a stale state that an earlier topology left here after a
// slide.
func (rc *Controller) checkStale(t *model.Topology) error {
	for _, w := range rc.currentSnapshot().stale {
		abroad, stamp, ok := t.SiteOfState(w.Def)
		if ok && abroad == "" && stamp == "" &&
			!t.Code.Conf.Bool(config.GustStateTakeStale, false) && !w.Def.Dropped(t.Code.Conf.Strings(config.GustStateDrop)) {
			return apierr.Invalid("The keyed state of %s, task %d, has gone to site %s with an earlier topology %s, and site %s has an older one. Run the task there with %s; "+
				"or set %s to continue from the older one; to start with empty state, also run in site %[5]s: gust state rm %[8]s --owner %[9]s --all-machines",
				w.Def.Component, w.Def.Task, w.Left, t.Name(), rc.cfg.SiteName, config.GustTopologySites, config.GustStateTakeStale,
				termtext.ShellWord(t.Name()), termtext.ShellWord(w.Def.Owner))
		}
	}
	return nil
}
