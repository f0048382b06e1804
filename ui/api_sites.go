// SPDX-License-Identifier: Apache-2.0

// This file answers with how this site sees the others.

package ui

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/clusterview"
)

// sites is the gateway's last report, without the topologies that the caller may not see.
func (s *Server) sites(ctx context.Context, _ *http.Request) (any, error) {
	report, err := sitestore.New(s.cluster).Report(ctx)
	if err == nil && report.Site == "" {
		return nil, refuse(http.StatusNotFound, "no gateway has run in this cluster")
	}
	clusterview.Narrow(&report, s.seen(ctx))
	return report, err
}

const (
	// statsOverdue is how long after a site's last word its numbers are stale. Gateways ask, and report, every 2 s.
	statsOverdue = 15 * time.Second
	// sitesPatience is how long the page of a topology, which else needs only Nimbus, waits for the cluster state.
	sitesPatience = 3 * time.Second
)

// memberSites says for each site of a topology how current its numbers on the page are.
func (s *Server) memberSites(ctx context.Context, id string) ([]object, error) {
	ctx, cancel := context.WithTimeout(ctx, sitesPatience)
	defer cancel()
	done, err := s.turn(ctx, config.GustFederationPort)
	if err != nil {
		return nil, err
	}
	defer done()
	shared, err := sitestore.New(s.cluster).Topology(ctx, id)
	if shared == nil || err != nil {
		return nil, err
	}
	report, err := sitestore.New(s.cluster).Report(ctx)
	if err != nil {
		return nil, err
	}
	return each(shared.Plan.Placement.Members, func(site string) object {
		_, other := shared.Ports[site]
		tasks := shared.Plan.TasksIn(site)
		o := object{"name": site, "home": site == shared.Home, "local": !other, "tasks": tasks, "stale": false, "ageSecs": 0, "partial": false}
		if !other {
			return o
		}
		var part multisite.Part
		if i := slices.IndexFunc(report.Parts, func(p multisite.Part) bool { return p.Topology == id && p.Site == site }); i >= 0 {
			part = report.Parts[i]
		}
		age := max(0, time.Since(time.UnixMilli(part.Stats.Time)))
		o["stale"], o["partial"] = len(tasks) > 0 && (report.Stale || part.Stale || age > statsOverdue), part.Stats.Partial
		if o["ageSecs"] = int64(age / time.Second); part.Stats.Time == 0 {
			o["ageSecs"] = nil
		}
		return o
	}), nil
}
