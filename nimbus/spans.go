// SPDX-License-Identifier: Apache-2.0

// Topologies that span sites. This Nimbus schedules and judges only its own part; the rest appears in what workers are told, at the gateway.

package nimbus

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// spanning is what a topologyState has where the topology spans sites.
type spanning struct {
	span.Span
	// here is the name of this site.
	here string
}

// newSpanning plans a topology whose home is this site, or a peer that has placed it.
func (n *Nimbus) newSpanning(sub submission, home string, c *code, active bool) (*spanning, error) {
	site := n.cfg.Site
	if site.Name == "" {
		return nil, invalid("Topology %s has %s, but this cluster is no site: its storm.yaml has no %s", sub.name, config.GustTopologySites, config.GustSiteName)
	}
	plan, err := span.NewPlan(c.conf, c.system, c.tasks)
	if plan.Placement = sub.placement; err == nil && home == site.Name {
		plan.Placement, err = plan.FirstPlacement(c.conf, n.cfg.Conf)
	}
	if err := cmp.Or(err, plan.Check(sites.CheckName)); err != nil {
		return nil, invalid("Topology %s cannot span sites: %v", sub.name, err)
	}
	for _, other := range plan.Placement.Neighbours(site.Name) {
		if _, known := site.Peers[other]; !known && plan.Placement.Runs(other) {
			return nil, invalid("Topology %s names site %s; %s of site %s has %v", sub.name, other, config.GustFederationPeers, site.Name,
				slices.Sorted(maps.Keys(site.Peers)))
		}
	}
	if workers, most := span.Workers(c.conf, site.Name), n.cfg.Conf.Int(config.NimbusSlotsPerTopology, math.MaxInt32); int64(workers) > most {
		return nil, invalid("Topology %s asks for %d workers in site %s, whose %s is %d", sub.name, workers, site.Name, config.NimbusSlotsPerTopology, most)
	}
	host := n.cfg.Conf.String(config.GustGatewayHost, n.cfg.Host)
	s := &spanning{Span: span.Span{ID: sub.id, Home: home, Plan: plan, Host: host, Order: span.Order{Active: active}}, here: site.Name}
	nameStates(&s.Span, c.conf)
	return s, nil
}

// makeRoom holds a new topology against its home's quota, and gives it its ports. The caller holds ordering.
func (n *Nimbus) makeRoom(t *topologyState) error {
	if err := n.checkQuota(t, t.base.NumWorkers); err != nil {
		return err
	}
	return n.allotPorts(t.span)
}

// allotPorts gives a span that nobody else has yet a port of the gateway for each neighbour that has none. The caller holds ordering.
// Those that are no peers share one, since a home can name as many as it likes.
func (n *Nimbus) allotPorts(s *spanning) error {
	var used []int
	for _, other := range n.model.all() {
		if other.span != nil {
			used = slices.AppendSeq(used, maps.Values(other.span.Ports))
		}
	}
	first, last := n.cfg.GatewayPorts[0], n.cfg.GatewayPorts[1]
	ports := map[string]int{}
	var wanted [][]string // each gets one
	var strangers []string
	common := 0
	for _, site := range s.Plan.Placement.Neighbours(s.here) {
		_, known := n.cfg.Site.Peers[site]
		switch ports[site] = s.Ports[site]; {
		case !known:
			strangers, common = append(strangers, site), cmp.Or(common, ports[site])
		case ports[site] == 0:
			wanted = append(wanted, []string{site})
		}
	}
	for _, site := range strangers {
		ports[site] = common
	}
	if common == 0 && strangers != nil {
		wanted = append(wanted, strangers)
	}
	// Round and round: workers of a topology that has just been removed may still call at its ports, and a frame does not say whose it is.
	for tries := last - first + 1; tries > 0 && len(wanted) > 0; tries-- {
		port := first + n.portsGiven%(last-first+1)
		if n.portsGiven++; !slices.Contains(used, port) {
			for _, site := range wanted[0] {
				ports[site] = port
			}
			wanted = wanted[1:]
		}
	}
	if s.Ports = ports; len(wanted) > 0 {
		return invalid("Topology %s needs a port for each other site, and %s of site %s, %d to %d, are used up", s.ID, config.GustGatewayPorts, s.here, first, last)
	}
	return nil
}

// checkQuota refuses to let a topology of another site have so many workers here.
func (n *Nimbus) checkQuota(t *topologyState, workers int32) error {
	all, most := max(int(workers), t.leastWorkers()), n.cfg.Site.Peers[t.span.Home].Workers
	for _, other := range n.model.all() {
		if other.span != nil && other.span.Home == t.span.Home && other.id != t.id {
			asked := other.base.NumWorkers
			if r := other.span.Order.Rebalance; r != nil { // it may still be to come
				asked = max(asked, r.GetNumWorkers())
			}
			all += max(int(asked), other.leastWorkers())
		}
	}
	return withinQuota(t.span.Home, t.span.here, all, most)
}

func withinQuota(home, site string, all, most int) error {
	if most > 0 && all > most {
		return invalid("Site %s would have %d workers in site %s, which grants it %d", home, all, site, most)
	}
	return nil
}

// readSpanning completes a topology that was read from the cluster state, if it spans sites.
func (n *Nimbus) readSpanning(ctx context.Context, t *topologyState) error {
	s, err := n.cluster.Span(ctx, t.id)
	if s == nil || err != nil {
		return err
	}
	t.span = &spanning{Span: *s, here: n.cfg.Site.Name}
	if t.whole = t.assignment; t.whole != nil {
		t.assignment = placesApart(t.whole)
		maps.DeleteFunc(t.assignment.NodeHost, func(node, _ string) bool { return span.IsSiteNode(node) })
		maps.DeleteFunc(t.assignment.ExecutorNodePort, func(_ storm.ExecutorID, at *storm.NodeInfo) bool { return span.IsSiteNode(at.Node) })
	}
	if !slices.Equal(s.Plan.Placement.Neighbours(t.span.here), slices.Sorted(maps.Keys(s.Ports))) {
		return errors.New("it spans sites, and " + config.GustSiteName + " is not what it was")
	}
	return nil
}

// placesApart is a copy of an assignment in which places may be changed.
func placesApart(a *storm.Assignment) *storm.Assignment {
	next := *a
	next.NodeHost, next.ExecutorNodePort = maps.Clone(a.NodeHost), maps.Clone(a.ExecutorNodePort)
	return &next
}

// withOtherSites is an assignment of this site's executors with those of the others at the gateway.
func (t *topologyState) withOtherSites(own *storm.Assignment) *storm.Assignment {
	if t.span == nil {
		return own
	}
	whole := placesApart(own)
	by := t.span.Plan.Divide(t.span.here, t.allExecutors())
	for site, port := range t.span.Ports {
		at := slotKey{node: span.NodePrefix + site, port: int64(port)}.info()
		whole.NodeHost[at.Node] = t.span.Host
		for _, e := range by[site] {
			whole.ExecutorNodePort[storm.ExecutorID{int64(e.Start), int64(e.End)}] = at
		}
	}
	return whole
}

// told is the assignment for supervisors and workers.
func (t *topologyState) told() *storm.Assignment {
	if t.span != nil {
		return t.whole
	}
	return t.assignment
}

// endSpan adds to the removal of a topology what becomes of its span.
func endSpan(batch *cluster.Batch, t *topologyState) {
	switch {
	case t.span != nil && t.span.Home != t.span.here:
		ended := t.span.Span
		if ended.Ended = true; ended.Order.Kill == nil {
			ended.Order.Kill = &storm.KillOptions{}
		}
		batch.SetSpan(&ended)
	case t.span != nil || !t.readable():
		batch.RemoveSpan(t.id)
	}
}

// bySiteName finds a topology by its name, or by its home site, a slash and its name.
func (n *Nimbus) bySiteName(name string) *topologyState {
	site, plain, ok := strings.Cut(name, "/")
	if !ok || site == "" {
		return n.model.byName(name)
	}
	t, home := n.model.byName(plain), n.cfg.Site.Name
	if t != nil && t.span != nil {
		home = t.span.Home
	}
	if home != site {
		return nil
	}
	return t
}

// siteAndComponent is span.Plan.SiteAndComponent for any topology.
func (t *topologyState) siteAndComponent(text string) (site, id string) {
	if t.span == nil {
		return "", text
	}
	return t.span.Plan.SiteAndComponent(text)
}

// allExecutors are those of all sites, before they are cut where tasks change sites.
func (t *topologyState) allExecutors() []topology.Executor {
	if t.span == nil {
		return topology.Executors(t.code.tasks, t.base.ComponentExecutors)
	}
	return t.span.Plan.Executors(t.code.tasks, t.base.ComponentExecutors)
}

// withSiteCounts checks an operator's numbers of executors that are for one site, and takes back the earlier ones of components that get a number for all.
func (t *topologyState) withSiteCounts(options *storm.RebalanceOptions) (*storm.RebalanceOptions, error) {
	if t.span == nil || options == nil {
		return options, nil
	}
	next := *options
	next.NumExecutors = maps.Clone(options.NumExecutors)
	for key, count := range options.NumExecutors {
		switch site, id := t.siteAndComponent(key); {
		case site == "":
		case t.span.Plan.TasksIn(site)[id] == 0:
			return nil, invalid("Site %s runs no task of a component %s of topology %s; see gust site ls", site, id, t.name())
		case count <= 0:
			return nil, invalid("Number of executors must be greater than 0")
		}
	}
	for key := range cmp.Or(t.span.Order.Rebalance, &storm.RebalanceOptions{}).NumExecutors {
		if site, id := t.siteAndComponent(key); site != "" && options.NumExecutors[id] > 0 {
			next.NumExecutors[key] = options.NumExecutors[key]
		}
	}
	return &next, nil
}
