// SPDX-License-Identifier: Apache-2.0

// The calls that return the executors and errors of a topology.

package nimbus

import (
	"context"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// GetTopologyInfo returns executors and all kept errors of a topology.
func (n *Nimbus) GetTopologyInfo(ctx context.Context, id string) (*storm.TopologyInfo, error) {
	return n.GetTopologyInfoWithOpts(ctx, id, nil)
}

// GetTopologyInfoWithOpts returns executors and, as asked for, errors of a topology.
func (n *Nimbus) GetTopologyInfoWithOpts(ctx context.Context, id string, options *storm.GetInfoOptions) (*storm.TopologyInfo, error) {
	t, err := n.existing(ctx, id)
	if err != nil {
		return nil, err
	}
	return n.topologyInfo(ctx, t, options)
}

// GetTopologyInfoByName is GetTopologyInfo for a name.
func (n *Nimbus) GetTopologyInfoByName(ctx context.Context, name string) (*storm.TopologyInfo, error) {
	return n.GetTopologyInfoByNameWithOpts(ctx, name, nil)
}

// GetTopologyInfoByNameWithOpts is GetTopologyInfoWithOpts for a name.
func (n *Nimbus) GetTopologyInfoByNameWithOpts(ctx context.Context, name string, options *storm.GetInfoOptions) (*storm.TopologyInfo, error) {
	t, err := n.existingName(ctx, name)
	if err != nil {
		return nil, err
	}
	return n.topologyInfo(ctx, t, options)
}

func (n *Nimbus) topologyInfo(ctx context.Context, t *model.Topology, options *storm.GetInfoOptions) (*storm.TopologyInfo, error) {
	choice := storm.NumErrorsChoice_ALL
	if options != nil && options.NumErrChoice != nil {
		choice = *options.NumErrChoice
	}
	now, err := n.statistics.AllSites(ctx, t)
	if err != nil {
		return nil, err
	}
	faults, err := n.statistics.Errors(ctx, t, now, choice)
	if err != nil {
		return nil, err
	}
	n.detector.AddWorkerErrors(t, faults, choice)
	replicas := n.summaries.Replicas(t)
	info := &storm.TopologyInfo{
		ID: t.ID, Name: t.Name(), UptimeSecs: t.Uptime(n.now()), Executors: now.ExecutorSummaries(), Status: t.Base.Status.String(),
		Errors: faults, ComponentDebug: cluster.WithoutMarks(t.Base).ComponentDebug, StormVersion: t.Code.User.StormVersion, Owner: t.Base.Owner,
		ReplicationCount: &replicas,
	}
	if t.Status != "" {
		info.SchedStatus = &t.Status
	}
	n.summaries.AddInfoResources(info, t)
	return info, nil
}
