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

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/znode"
)

// SetSpan adds the write of a multi-site topology's record to a *cluster.Batch.
func SetSpan(batch znode.Batch, s *span.Span) {
	batch.Nodes().Touch(spansDir)
	batch.Nodes().SetJSON(spansDir, s.ID, s)
}

// RemoveSpan adds the removal of a multi-site topology's record to a *cluster.Batch.
func RemoveSpan(batch znode.Batch, topologyID string) {
	batch.Nodes().Touch(spansDir)
	batch.Nodes().Remove(spansDir, topologyID)
}

// Span returns the record of a multi-site topology, or nil if the topology has none.
func (s *Store) Span(ctx context.Context, topologyID string) (*span.Span, error) {
	node, err := znode.Child(spansDir, topologyID)
	if err != nil {
		return nil, err
	}
	one, _, err := znode.ReadJSON[*span.Span](ctx, s.nodes, node)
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

// Spans returns the records of all multi-site topologies, ordered by id. A record that cannot be decoded is an error, because callers would
// conclude from its absence that the topology has ended.
func (s *Store) Spans(ctx context.Context) ([]span.Span, error) {
	ids, err := s.nodes.SortedChildren(ctx, spansDir)
	if err != nil {
		return nil, err
	}
	for {
		all, err := s.spansWithIDs(ctx, ids)
		if err != nil || len(all) == len(ids) {
			return all, err
		}
		// An update has perhaps replaced a record since the listing. Without its successor, it would seem to have been killed.
		listed := ids
		ids, err = s.nodes.SortedChildren(ctx, spansDir)
		if err != nil {
			return nil, err
		}
		if slices.Equal(ids, listed) {
			return all, nil
		}
	}
}

func (s *Store) spansWithIDs(ctx context.Context, ids []string) ([]span.Span, error) {
	all := make([]span.Span, 0, len(ids))
	for _, id := range ids {
		one, err := s.Span(ctx, id)
		if err != nil {
			return nil, err
		}
		if one != nil {
			all = append(all, *one)
		}
	}
	return all, nil
}

// WatchSpans calls changed at once and after each change of any such record, until ctx ends.
func (s *Store) WatchSpans(ctx context.Context, changed func()) error {
	return s.nodes.WatchData(ctx, spansDir, func([]byte) { changed() })
}

// statsNode lies among the topology's worker heartbeats, so that it is removed with them.
func statsNode(topologyID, site string) (string, error) {
	dir, err := znode.Child(znode.WorkerBeatsDir, topologyID)
	if err != nil {
		return "", err
	}
	return znode.Child(dir, span.NodePrefix+site)
}

// SetStats writes the statistics of a topology's part in another site.
func (s *Store) SetStats(ctx context.Context, topologyID, site string, stats span.Stats) error {
	node, err := statsNode(topologyID, site)
	if err != nil {
		return err
	}
	return znode.SetJSON(ctx, s.nodes, node, stats)
}

// StatsSince returns the version of those statistics, which is 0 if there are none. It also returns the statistics unless the version is
// the known one. A znode that cannot be decoded yields empty statistics.
func (s *Store) StatsSince(ctx context.Context, topologyID, site string, known int64) (stats span.Stats, version int64, err error) {
	node, err := statsNode(topologyID, site)
	if err != nil {
		return stats, 0, err
	}
	data, version, err := s.nodes.GetSince(ctx, node, known)
	if err != nil || version == known || version == 0 {
		return stats, version, err
	}
	stats, err = znode.UnpackJSON[span.Stats](data)
	if err != nil {
		s.nodes.Log().Warn("ignoring another site's statistics, which cannot be decoded", zap.String("znode", node), zap.Error(err))
		return span.Stats{}, version, nil
	}
	return stats, version, nil
}
