// SPDX-License-Identifier: Apache-2.0

// Rescaling and renaming keyed states in several sites.
//
// Each site converts the states of the components that run wholly in it. A member admits the new version as held, converts, and then
// starts its workers. The home converts last, so it is still held if any site fails. The rollback then makes every site fit whatever
// states it has by then to the previous version.

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
)

// changedComponents returns the components of t that the version x renames, regroups or gives another number of tasks.
func changedComponents(t, next *model.Topology, x *model.Version) (changes []rescale.Component) {
	for _, id := range userComponents(t.Code) {
		change := rescale.Component{Component: id, Renamed: x.Renamed[id], From: t.TaskCount(id)}
		change.To = next.TaskCount(cmp.Or(change.Renamed, id))
		rescaled := change.To != 0 && change.To != change.From
		change.Regrouped = regroupOf(t, next, id, cmp.Or(change.Renamed, id))
		if change.Renamed != "" || change.Regrouped != "" || rescaled {
			changes = append(changes, change)
		}
	}
	return changes
}

// checkSiteConversions refuses the version x if a site could not convert its states, and adds the members' conversions to x.Changes.
func checkSiteConversions(t, next *model.Topology, x *model.Version, parts []multisite.Part) error {
	for _, change := range changedComponents(t, next, x) {
		id := change.Component
		if !keyedInAnySite(t, id) {
			continue
		}
		if t.MultiSite.Plan.Placement.IsRegional(id) {
			if err := checkRegionalConversion(t, next, x, change); err != nil {
				return err
			}
			continue
		}
		site := t.MultiSite.Plan.Placement.OnlySite(id)
		older := func(p multisite.Part) bool { return p.Site == site && p.Placement != "" && !p.Inherits }
		switch {
		case change.Regrouped != "" && site != t.MultiSite.Here: // The home cannot tell whether a member's release moves the entries.
			return fmt.Errorf("%s has keyed state outside the home site, and %s; to leave the entries on their tasks, add -c %s=%[1]s",
				id, change.Regrouped, config.GustStateRegrouped)
		case site == "" || site != next.MultiSite.Plan.Placement.OnlySite(cmp.Or(change.Renamed, id)):
			return fmt.Errorf("%s has keyed state, which an update can rescale or rename only if all its tasks run in one site, "+
				"and in the same one afterwards", id)
		case site == t.MultiSite.Here:
		case slices.ContainsFunc(parts, older):
			return fmt.Errorf("%s has keyed state in site %s, which an update can neither rescale nor rename while that site or "+
				"this site's gateway runs gust 0.3.0 or older", id, site)
		case len(x.Changes) < 2*maxChanges:
			x.Changes = slices.Insert(x.Changes, 0, fmt.Sprintf("%.*s", maxChangeBytes, describeChange(change)+", in site "+site))
		}
	}
	return nil
}

// checkRegionalConversion is checkSiteConversions for a regional component, each of whose regions converts its own states.
func checkRegionalConversion(t, next *model.Topology, x *model.Version, change rescale.Component) error {
	regions := t.MultiSite.Plan.Placement.Regions[change.Component]
	if !slices.Equal(regions, next.MultiSite.Plan.Placement.Regions[cmp.Or(change.Renamed, change.Component)]) {
		return fmt.Errorf("%s has keyed state, which an update can rescale or rename only if its regions stay the same; make that two updates",
			change.Component)
	}
	for _, site := range regions {
		if site != t.MultiSite.Here && len(x.Changes) < 2*maxChanges {
			x.Changes = slices.Insert(x.Changes, 0, fmt.Sprintf("%.*s", maxChangeBytes, describeChange(change)+", in site "+site))
		}
	}
	return nil
}

// conversionInSite is conversionOf for the components whose states are all in this site.
func conversionInSite(t *model.Topology, x *model.Version) rescale.Options {
	elsewhere := func(component string) bool {
		return !slices.Contains(t.MultiSite.Plan.Placement.WholeIn(component), t.MultiSite.Here)
	}
	o := conversionOf(t, x)
	for component := range o.Target.Tasks {
		if elsewhere(component) {
			o.Target.Tasks[component] = 0
			delete(o.Target.Routings, component)
		}
	}
	maps.DeleteFunc(o.Target.Renamed, func(_, to string) bool { return elsewhere(to) })
	return o
}

// conversionAmong says which member is still converting its states, or why one has failed to. Both are "" when all are done.
func conversionAmong(parts []multisite.Part) (waiting, failure string) {
	for _, p := range parts {
		why := fmt.Sprintf("in site %s, %s", p.Site, p.Trouble.Why)
		switch {
		case p.Trouble.Converting && p.Trouble.Fatal:
			return "", why
		case p.Trouble.Converting:
			waiting = why
		}
	}
	return waiting, ""
}

// convertPart fits a member's states to its held site part, and releases that. After a failure it stays held until the home replaces it.
func (d *driver) convertPart(ctx context.Context, t *model.Topology) error {
	// The new states are placed with their tasks, so it is worth waiting briefly for the scheduler.
	unassigned := t.Assignment == nil && d.Now().Sub(d.began) < replanEvery
	if t.MultiSite.Trouble.Fatal || !t.Readable() || unassigned {
		return nil
	}
	order := t.MultiSite.Conversion
	x := &model.Version{ID: t.ID, Restores: order.Restores, Renamed: order.Renamed}
	if order.Automatic {
		x.Kind = update.Reverted
	}
	failure, err := d.convert(ctx, t, x, multiSiteStepsOf(t).conversion, func(string) {})
	if err != nil {
		return err
	}
	if failure != "" {
		why := fmt.Sprintf("%.*s", monitor.LongestReason, failure)
		return d.MultiSite.ReportTrouble(ctx, t.ID, multisite.Trouble{Why: why, Fatal: true, Converting: true}, t.MultiSite.Judged)
	}
	if err := d.MultiSite.EndConversion(ctx, t.ID); err != nil {
		return err
	}
	d.began = d.Now()
	return d.change(t.ID, nil, func(*model.Topology) error {
		d.Scheduling.Release(t.ID)
		return nil
	})
}
