// SPDX-License-Identifier: Apache-2.0

// This file keeps what other sites tell of their parts of a topology. It lies beside the workers' heartbeats and goes with them.

package cluster

import (
	"context"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/span"
)

func siteStatsNode(topologyID, site string) (string, error) {
	dir, err := child(workerBeatsDir, topologyID)
	if err != nil {
		return "", err
	}
	return child(dir, span.NodePrefix+site)
}

// SetSiteStats writes the statistics of another site.
func (s *State) SetSiteStats(ctx context.Context, topologyID, site string, stats span.Stats) error {
	node, err := siteStatsNode(topologyID, site)
	if err != nil {
		return err
	}
	data, err := packVersioned(stats)
	if err != nil {
		return err
	}
	return s.set(ctx, node, data)
}

// SiteStatsSince returns the version of the znode that has the statistics of another site, 0 if there is none, and those unless that
// version is the known one. A znode that is not readable holds empty ones.
func (s *State) SiteStatsSince(ctx context.Context, topologyID, site string, known int64) (stats span.Stats, version int64, err error) {
	node, err := siteStatsNode(topologyID, site)
	if err != nil {
		return stats, 0, err
	}
	data, version, err := s.getSince(ctx, node, known)
	if err != nil || version == known || version == 0 {
		return stats, version, err
	}
	if stats, err = unpackVersioned[span.Stats](data); err != nil {
		s.log.Warn("node is not readable", zap.String("znode", node), zap.Error(err))
		return span.Stats{}, version, nil
	}
	return stats, version, nil
}
