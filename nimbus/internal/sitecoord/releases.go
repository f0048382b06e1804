// SPDX-License-Identifier: Apache-2.0

// The refusal of settings that a daemon of an older release would ignore or misread.

package sitecoord

import (
	"context"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// newKeyIn returns a key of a topology that needs multisite.RegionsProtocol in a site, or "".
func (co *Coordinator) newKeyIn(t *model.Topology, site string) string {
	if t.MultiSite != nil && len(t.MultiSite.Plan.Placement.Regions) > 0 {
		return config.GustTopologyRegional
	}
	conf := t.Code.Conf
	if site != co.cfg.Site.Name {
		conf = multisite.ShippedTo(site, conf, co.cfg.Conf)
	}
	if len(conf.Map(config.GustKafkaSpouts)) > 0 {
		return config.GustKafkaSpouts
	}
	return ""
}

func errOlder(t *model.Topology, key, daemon string) error {
	return apierr.Invalid("Topology %s sets %s, but %s runs gust 0.5.0 or older, or Apache Storm; upgrade it first", t.Name(), key, daemon)
}

// CheckReleases refuses a new topology if this site or a reachable member is too old for its settings. A member that is unreachable now
// refuses its site part later.
func (co *Coordinator) CheckReleases(ctx context.Context, t *model.Topology) error {
	key := co.newKeyIn(t, co.cfg.Site.Name)
	supervisors := co.Model.Supervisors()
	for _, id := range slices.Sorted(maps.Keys(supervisors)) {
		if key != "" && !cluster.KnowsRegions(supervisors[id]) {
			return errOlder(t, key, "the supervisor on "+supervisors[id].Hostname)
		}
	}
	if t.MultiSite == nil {
		return nil
	}
	report, err := co.Sites.Report(ctx)
	if err != nil || report.Stale {
		return nil //nolint:nilerr // a submit needs no gateway
	}
	if key == config.GustTopologyRegional && report.Protocol < multisite.RegionsProtocol {
		return errOlder(t, key, "the gateway of site "+co.cfg.Site.Name)
	}
	if !t.AtHome() {
		return nil
	}
	for _, site := range t.MultiSite.Plan.Placement.Neighbours(co.cfg.Site.Name) {
		if err := co.checkMemberRelease(t, site, &report); err != nil {
			return err
		}
	}
	return nil
}

// checkMemberRelease covers one other site. Terms without Run may be those of a peer that has not been asked for its view yet.
func (co *Coordinator) checkMemberRelease(t *model.Topology, site string, report *sitestore.Report) error {
	terms := report.Terms[site]
	if !terms.Run || terms.Protocol >= multisite.RegionsProtocol {
		return nil
	}
	if key := co.newKeyIn(t, site); key != "" {
		return errOlder(t, key, "site "+site)
	}
	return nil
}
