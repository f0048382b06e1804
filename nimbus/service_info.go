// SPDX-License-Identifier: Apache-2.0

// The calls that return the summaries, confs, code and history of the cluster and its topologies.

package nimbus

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/security/usergroups"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// GetClusterInfo returns supervisors, topologies and Nimbuses.
func (n *Nimbus) GetClusterInfo(context.Context) (*storm.ClusterSummary, error) {
	if err := n.election.CheckLoaded(); err != nil {
		return nil, err
	}
	return n.summaries.Cluster(), nil
}

// GetTopologySummaries returns all topologies.
func (n *Nimbus) GetTopologySummaries(context.Context) ([]*storm.TopologySummary, error) {
	if err := n.election.CheckLoaded(); err != nil {
		return nil, err
	}
	return n.summaries.Topologies(n.model.All()), nil
}

// GetTopologySummary returns one topology.
func (n *Nimbus) GetTopologySummary(ctx context.Context, id string) (*storm.TopologySummary, error) {
	t, err := n.existing(ctx, id)
	if err != nil {
		if n.election.CheckLoaded() == nil {
			err = apierr.UnknownName(id) // Storm uses the text for an unknown name here.
		}
		return nil, err
	}
	return n.summaries.Topology(t), nil
}

// GetTopologySummaryByName returns one topology.
func (n *Nimbus) GetTopologySummaryByName(ctx context.Context, name string) (*storm.TopologySummary, error) {
	t, err := n.existingName(ctx, name)
	if err != nil {
		return nil, err
	}
	return n.summaries.Topology(t), nil
}

// existingName finds a topology by name for a call that only reads.
func (n *Nimbus) existingName(ctx context.Context, name string) (*model.Topology, error) {
	if err := n.election.CheckLoaded(); err != nil {
		return nil, err
	}
	if t := admitted(ctx, n.model.BySiteName(name)); t != nil {
		return t, nil
	}
	return nil, apierr.UnknownName(name)
}

// GetNimbusConf returns Nimbus's conf as JSON, without its secrets, and with the cluster's default Storm.
func (n *Nimbus) GetNimbusConf(context.Context) (string, error) {
	conf := config.Redact(n.cfg.Conf)
	if version := n.defaultStorm.Default(); version != "" && n.election.CheckLoaded() == nil {
		conf = config.Merge(conf, config.Conf{config.GustStormVersion: version})
	}
	text, err := conf.JSON()
	return string(text), err
}

// GetTopologyConf returns the saved conf of a topology as JSON, without its secrets.
func (n *Nimbus) GetTopologyConf(ctx context.Context, id string) (string, error) {
	t, err := n.existing(ctx, id)
	if err != nil {
		return "", err
	}
	text, err := config.Redact(t.Code.Conf).JSON()
	return string(text), err
}

// GetUserTopology returns a topology as it is stored, without the spout of its border.
func (n *Nimbus) GetUserTopology(ctx context.Context, id string) (*storm.StormTopology, error) {
	t, err := n.existing(ctx, id)
	if err != nil {
		return nil, err
	}
	if t.MultiSite == nil {
		return n.guard.ShownCode(ctx, t, t.Code.User), nil
	}
	user := *t.Code.User
	user.Spouts = maps.Clone(user.Spouts)
	delete(user.Spouts, topology.BorderID)
	user.Bolts = maps.Clone(user.Bolts)
	maps.DeleteFunc(user.Bolts, func(id string, _ *storm.Bolt) bool { return topology.AtGateway(id) })
	return n.guard.ShownCode(ctx, t, &user), nil
}

// GetTopology returns a topology with the system's components.
func (n *Nimbus) GetTopology(ctx context.Context, id string) (*storm.StormTopology, error) {
	t, err := n.existing(ctx, id)
	if err != nil {
		return nil, err
	}
	if t.Broken != nil {
		return nil, t.Broken
	}
	system, err := topology.System(config.Merge(n.cfg.Conf, t.Code.Conf), t.Code.User)
	if err != nil {
		return nil, err
	}
	return n.guard.ShownCode(ctx, t, system), nil
}

// GetTopologyHistory returns the ids of the running and the killed topologies whose logs a user may read. An empty name stands for
// Storm's null, which gets all of them. With an authorizer, only administrators may ask for another user than themselves.
func (n *Nimbus) GetTopologyHistory(ctx context.Context, user string) (*storm.TopologyHistoryInfo, error) {
	if err := n.election.CheckLoaded(); err != nil {
		return nil, err
	}
	mapping := n.guard.Groups()
	if mapping == nil {
		mapping = usergroups.New(n.cfg.Conf)
	}
	if !n.guard.Allows(ctx, authz.Administer, nil) {
		if user = n.guard.User(ctx); user == "" {
			return &storm.TopologyHistoryInfo{TopoIds: []string{}}, nil
		}
	}
	own := sync.OnceValue(func() []string { return mapping.Of(ctx, user) }) // This may start a process.
	among := func(users, groups []string) bool {
		return slices.Contains(users, user) || slices.ContainsFunc(groups, func(group string) bool { return slices.Contains(own(), group) })
	}
	all := user == "" || among(n.cfg.Conf.Strings(config.NimbusAdmins), n.cfg.Conf.Strings(config.NimbusAdminsGroups))
	mayRead := func(t *model.Topology) bool {
		conf := config.Merge(n.cfg.Conf, t.Code.Conf)
		return among(logUsers(conf), logGroups(conf))
	}
	ids := []string{}
	allKilled := all || among(logUsers(n.cfg.Conf), logGroups(n.cfg.Conf)) // An entry has only the names in its topology's own conf.
	for _, e := range n.history.list() {
		if allKilled || among(e.Users, e.Groups) {
			ids = append(ids, e.TopologyID)
		}
	}
	for _, t := range n.model.All() {
		if t.Assignment != nil && (all || mayRead(t)) {
			ids = append(ids, t.ID)
		}
	}
	slices.Sort(ids)
	return &storm.TopologyHistoryInfo{TopoIds: slices.Compact(ids)}, nil
}

// GetOwnerResourceSummaries adds up topologies by owner; "" asks for all owners who have a topology or a resource pool.
func (n *Nimbus) GetOwnerResourceSummaries(_ context.Context, owner string) ([]*storm.OwnerResourceSummary, error) {
	if err := n.election.CheckLoaded(); err != nil {
		return nil, err
	}
	pools, _ := n.scheduling.Pools()
	out := n.summaries.Owners(owner, pools)
	for _, s := range out {
		s.IsolatedNodeGuarantee = n.plugins.IsolatedNodes(s.Owner)
	}
	return out, nil
}
