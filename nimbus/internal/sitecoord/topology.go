// SPDX-License-Identifier: Apache-2.0

// Planning a multi-site topology: its first placement, its quota and its gateway ports.

package sitecoord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// Plan builds the record of a new multi-site topology. If home is this site, it computes the first placement. Otherwise it uses the
// given one.
func (co *Coordinator) Plan(id, name, home string, placement multisite.Placement, c *model.Code, active bool) (*model.MultiSite, error) {
	site := co.cfg.Site
	if site.Name == "" {
		return nil, apierr.Invalid("Topology %s has %s, but this cluster is not a site: its storm.yaml has no %s", name, config.GustTopologySites, config.GustSiteName)
	}
	plan, err := multisite.NewPlan(c.Conf, c.System, c.Tasks)
	plan.Placement = placement
	if err == nil && home == site.Name {
		plan.Placement, err = plan.FirstPlacement(c.Conf, co.cfg.Conf)
	}
	if err := cmp.Or(err, plan.Check(sites.CheckName), plan.CheckRegions(c.Conf, c.User)); err != nil {
		return nil, apierr.Invalid("Topology %s cannot span sites: %v", name, err)
	}
	for _, other := range plan.Placement.Neighbours(site.Name) {
		peer, known := co.cfg.Directory.Peers()[other]
		if peer.Unaccepted && plan.Placement.Runs(other) {
			return nil, apierr.Invalid("Topology %s cannot span sites: %v", name, sites.NotAccepted(site.Name, other))
		}
		if !known && plan.Placement.Runs(other) {
			return nil, apierr.Invalid("Topology %s names site %s, which has neither joined nor is listed in %s; the peers of site %s are %v",
				name, other, config.GustFederationPeers, site.Name,
				slices.Sorted(maps.Keys(co.cfg.Directory.Peers())))
		}
	}
	if workers, limit := multisite.Workers(c.Conf, site.Name), co.cfg.Conf.Int(config.NimbusSlotsPerTopology, math.MaxInt32); int64(workers) > limit {
		return nil, apierr.Invalid("Topology %s asks for %d workers in site %s, whose %s is %d", name, workers, site.Name, config.NimbusSlotsPerTopology, limit)
	}
	host := cmp.Or(co.gateway.host(), co.cfg.Conf.String(config.GustGatewayHost, co.cfg.Host))
	s := &model.MultiSite{ID: id, Home: home, Plan: plan, Host: host, Order: multisite.Order{Active: active}, Here: site.Name}
	nameStates(&s.Record, c.Conf)
	describeCode(&s.Record, c)
	planWindows(s, c)
	if home == site.Name {
		s.Trusted = c.Conf.Strings(config.GustTopologyTrustedSites)
	}
	s.Authenticated, s.Encrypted = c.Conf.Bool(config.StormMessagingNettyAuthentication, false), c.Conf.Bool(config.StormMessagingNettyTlsEnable, false)
	if s.Encrypted && !co.cfg.Conf.Bool(config.StormMessagingNettyTlsEnable, false) {
		return nil, apierr.Invalid("Topology %s cannot span sites with TLS settings of its own: set %s and the stores in each site's storm.yaml, "+
			"from which the gateways take them", name, config.StormMessagingNettyTlsEnable)
	}
	return s, nil
}

// describeCode sets the fields of a record that Nimbuses of older releases lack. They are not in the plan, which all sites must agree on.
func describeCode(s *multisite.Record, c *model.Code) {
	s.Inherits = true
	s.Cycles = multisite.CyclesOf(c.Conf, c.User)
	s.Receivers = multisite.ReceiversOf(c.User)
	s.Windows = multisite.WindowsOf(c.Conf, c.User)
	s.Described = multisite.Description
}

// CheckOwner refuses a topology that would belong to the user of a peer other than its home, because the two could open each other's
// keyed state.
func (co *Coordinator) CheckOwner(home, owner string) error {
	for _, peer := range co.cfg.Directory.Peers() {
		if peer.User != "" && peer.User == owner && peer.Name != home {
			return apierr.Denied(fmt.Sprintf("The topology would belong to %s, whom %s reserves for the topologies of site %s",
				owner, config.GustFederationPeers, peer.Name))
		}
	}
	return nil
}

// Allocate checks a new topology against its home site's quota, and allots its gateway ports. It must be called within Exclusive.
func (co *Coordinator) Allocate(t *model.Topology) error {
	if err := co.CheckQuota(t, t.Base.NumWorkers); err != nil {
		return err
	}
	return co.allotPorts(t.MultiSite)
}

// allotPorts gives each neighbouring site that lacks one a gateway port, by modifying s, which must not be shared yet. Sites that
// are not peers get one port together, because a home site can name any number of them. The caller holds mu.
func (co *Coordinator) allotPorts(s *model.MultiSite) error {
	var used []int
	for _, other := range co.Model.All() {
		if other.MultiSite != nil {
			used = slices.AppendSeq(used, maps.Values(other.MultiSite.Ports))
		}
	}
	first, last := co.cfg.GatewayPorts[0], co.cfg.GatewayPorts[1]
	ports := map[string]int{}
	var wanted [][]string // Each group of sites gets one port.
	var nonPeers []string
	common := 0
	for _, site := range s.Plan.Placement.Neighbours(s.Here) {
		_, known := co.cfg.Directory.Peers()[site]
		ports[site] = s.Ports[site]
		switch {
		case !known:
			nonPeers, common = append(nonPeers, site), cmp.Or(common, ports[site])
		case ports[site] == 0:
			wanted = append(wanted, []string{site})
		}
	}
	for _, site := range nonPeers {
		ports[site] = common
	}
	if common == 0 && nonPeers != nil {
		wanted = append(wanted, nonPeers)
	}
	// Ports are allotted round-robin, because workers of a topology that has just been removed may still connect to its ports, and a
	// frame does not identify its topology.
	for tries := last - first + 1; tries > 0 && len(wanted) > 0; tries-- {
		port := first + co.portsAllotted%(last-first+1)
		co.portsAllotted++
		if !slices.Contains(used, port) {
			for _, site := range wanted[0] {
				ports[site] = port
			}
			wanted = wanted[1:]
		}
	}
	s.Ports = ports
	if len(wanted) > 0 {
		return apierr.Invalid("Topology %s needs a port for each other site, and %s of site %s, %d to %d, are used up", s.ID, config.GustGatewayPorts, s.Here, first, last)
	}
	return nil
}

// CheckQuota returns an error if this many workers for t would exceed what this site grants to t's home site.
func (co *Coordinator) CheckQuota(t *model.Topology, workers int32) error {
	all := max(int(workers), t.MinWorkers())
	limit := co.cfg.Directory.Peers()[t.MultiSite.Home].Workers
	for _, other := range co.Model.All() {
		if other.MultiSite != nil && other.MultiSite.Home == t.MultiSite.Home && other.ID != t.ID {
			asked := other.Base.NumWorkers
			if r := other.MultiSite.Order.Rebalance; r != nil { // The rebalance may still be pending.
				asked = max(asked, r.GetNumWorkers())
			}
			all += max(int(asked), other.MinWorkers())
		}
	}
	return withinQuota(t.MultiSite.Home, t.MultiSite.Here, all, limit)
}

func withinQuota(home, site string, all, limit int) error {
	if limit > 0 && all > limit {
		return apierr.Invalid("Site %s would have %d workers in site %s, which grants it %d", home, all, site, limit)
	}
	return nil
}

// Load completes a topology that was read from the cluster state with its multi-site record, if it has one.
func (co *Coordinator) Load(ctx context.Context, t *model.Topology) error {
	s, err := co.Sites.Topology(ctx, t.ID)
	if s == nil || err != nil {
		return err
	}
	t.MultiSite = &model.MultiSite{Record: *s, Here: co.cfg.Site.Name}
	t.FullAssignment = t.Assignment
	if t.FullAssignment != nil {
		t.Assignment = model.CloneLocations(t.FullAssignment)
		maps.DeleteFunc(t.Assignment.NodeHost, func(node, _ string) bool { return multisite.IsSiteNode(node) })
		maps.DeleteFunc(t.Assignment.ExecutorNodePort, func(_ storm.ExecutorID, at *storm.NodeInfo) bool { return multisite.IsSiteNode(at.Node) })
	}
	if !slices.Equal(s.Plan.Placement.Neighbours(t.MultiSite.Here), slices.Sorted(maps.Keys(s.Ports))) {
		return errors.New("it is a multi-site topology, and " + config.GustSiteName + " has changed since it was stored")
	}
	return nil
}

// WithSiteCounts validates the executor counts of a rebalance that apply to one site. It also cancels earlier per-site counts of the
// components that now get a count for all sites.
func WithSiteCounts(t *model.Topology, options *storm.RebalanceOptions) (*storm.RebalanceOptions, error) {
	if t.MultiSite == nil || options == nil {
		return options, nil
	}
	next := *options
	next.NumExecutors = maps.Clone(options.NumExecutors)
	for key, count := range options.NumExecutors {
		switch site, id := t.SiteAndComponent(key); {
		case site == "":
		case t.MultiSite.Plan.TasksIn(site)[id] == 0:
			return nil, apierr.Invalid("Site %s runs no task of a component %s of topology %s; see gust site ls", site, id, t.Name())
		case count <= 0:
			return nil, apierr.Invalid("Number of executors must be greater than 0")
		}
	}
	for key := range cmp.Or(t.MultiSite.Order.Rebalance, &storm.RebalanceOptions{}).NumExecutors {
		if site, id := t.SiteAndComponent(key); site != "" && options.NumExecutors[id] > 0 {
			next.NumExecutors[key] = options.NumExecutors[key]
		}
	}
	return &next, nil
}
