// SPDX-License-Identifier: Apache-2.0

// This file holds the records of multi-site topologies, and the statistics of their parts in other sites.

package sitestore

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/znode"
)

// SetTopology adds the write of a multi-site topology's record to a *cluster.Batch.
func SetTopology(batch znode.Batch, s *multisite.Record) {
	batch.Nodes().Touch(topologiesDir)
	batch.Nodes().SetJSON(topologiesDir, s.ID, s)
}

// RemoveTopology adds the removal of a multi-site topology's record to a *cluster.Batch.
func RemoveTopology(batch znode.Batch, topologyID string) {
	batch.Nodes().Touch(topologiesDir)
	batch.Nodes().Remove(topologiesDir, topologyID)
}

// Topology returns the record of a multi-site topology, or nil if the topology has none.
func (s *Store) Topology(ctx context.Context, topologyID string) (*multisite.Record, error) {
	return s.topology(ctx, topologyID, nil)
}

func (s *Store) topology(ctx context.Context, topologyID string, reserve *znode.Reserve) (*multisite.Record, error) {
	node, err := znode.Child(topologiesDir, topologyID)
	if err != nil {
		return nil, err
	}
	one, _, err := znode.ReadListed[*multisite.Record](ctx, s.nodes, node, reserve)
	if one == nil || err != nil {
		return nil, err
	}
	isVersion := func(id string) bool { return id != topologyID && fs.ValidPath(id) && !strings.ContainsAny(id, "./") }
	if err := cmp.Or(one.Plan.Check(sites.CheckName), one.Succession.Check(isVersion)); err != nil {
		return nil, fmt.Errorf("read %s: %w", node, err)
	}
	one.ID = topologyID
	return one, nil
}

// Topologies returns the records of all multi-site topologies, ordered by id. A record that cannot be decoded is an error, because callers would
// conclude from its absence that the topology has ended.
func (s *Store) Topologies(ctx context.Context) ([]multisite.Record, error) {
	ids, err := s.nodes.SortedChildren(ctx, topologiesDir)
	if err != nil {
		return nil, err
	}
	for {
		all, err := s.topologiesWithIDs(ctx, ids)
		if err != nil || len(all) == len(ids) {
			return all, err
		}
		// An update has perhaps replaced a record since the listing. Without its successor, it would seem to have been killed.
		listed := ids
		ids, err = s.nodes.SortedChildren(ctx, topologiesDir)
		if err != nil {
			return nil, err
		}
		if slices.Equal(ids, listed) {
			return all, nil
		}
	}
}

func (s *Store) topologiesWithIDs(ctx context.Context, ids []string) ([]multisite.Record, error) {
	all := make([]multisite.Record, 0, len(ids))
	reserve := znode.NewReserve(znode.MaxPayload)
	for _, id := range ids {
		one, err := s.topology(ctx, id, reserve)
		if err != nil {
			return nil, err
		}
		if one != nil {
			all = append(all, *one)
		}
	}
	return all, nil
}

// WatchTopologies calls changed at once and after each change of any such record, until ctx ends.
func (s *Store) WatchTopologies(ctx context.Context, changed func()) error {
	return s.nodes.WatchData(ctx, topologiesDir, func([]byte) { changed() })
}

// statsNode lies among the topology's worker heartbeats, so that it is removed with them.
func statsNode(topologyID, site string) (string, error) {
	dir, err := znode.Child(znode.WorkerBeatsDir, topologyID)
	if err != nil {
		return "", err
	}
	return znode.Child(dir, multisite.NodePrefix+site)
}

// SetStats writes the statistics of a topology's part in another site.
func (s *Store) SetStats(ctx context.Context, topologyID, site string, stats multisite.Stats) error {
	node, err := statsNode(topologyID, site)
	if err != nil {
		return err
	}
	return znode.SetJSON(ctx, s.nodes, node, stats)
}

// StatsSince returns the version of those statistics, which is 0 if there are none. It also returns the statistics unless the version is
// the known one. A znode that cannot be decoded yields empty statistics.
func (s *Store) StatsSince(ctx context.Context, topologyID, site string, known int64) (stats multisite.Stats, version int64, err error) {
	node, err := statsNode(topologyID, site)
	if err != nil {
		return stats, 0, err
	}
	data, version, err := s.nodes.GetSince(ctx, node, known)
	if err != nil || version == known || version == 0 {
		return stats, version, err
	}
	stats, err = znode.UnpackJSON[multisite.Stats](data)
	if err != nil {
		s.nodes.Log().Warn("ignoring another site's statistics, which cannot be decoded", zap.String("znode", node), zap.Error(err))
		return multisite.Stats{}, version, nil
	}
	return stats, version, nil
}
