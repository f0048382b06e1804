// SPDX-License-Identifier: Apache-2.0

// How long submits and uploads wait until other Nimbuses have their blobs.

package nimbus

import (
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/admission"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// replicationLimit returns the longest wait for replicas. As in Storm, there is no limit if it is not positive.
func replicationLimit(conf config.Conf) time.Duration {
	return time.Duration(conf.Int(config.TopologyMaxReplicationWaitTimeSec, 60)) * time.Second
}

// replicateTopology registers the stored blobs of a new topology, and waits until enough Nimbuses have them. If there is nothing to
// wait for, it does nothing and returns false, and the blobs are registered together with the topology.
func (n *Nimbus) replicateTopology(ctx context.Context, s *model.Submission) (registered bool, err error) {
	required := s.State.MinReplicas(n.cfg.Conf)
	if required <= 1 && n.blobsync.Running() == 1 {
		return false, nil
	}
	keys, batch := s.Keys(), n.cluster.Batch()
	for _, key := range keys {
		batch.AddBlob(key, n.self, 1)
	}
	if err := batch.Commit(ctx); err != nil {
		return false, err
	}
	limit := replicationLimit(config.Merge(n.cfg.Conf, s.State.ReplicationConf()))
	if running := n.blobsync.Running(); running < required {
		n.log.Warn("a submit waits for more Nimbuses, because of "+config.TopologyMinReplicationCount, zap.String("topology_id", s.ID),
			zap.Int("running", running), zap.Int("required", required), zap.Duration("limit", limit))
	}
	have, err := n.blobsync.Await(ctx, keys, required, limit)
	if err == nil && have < required {
		why := fmt.Sprintf("its blobs were on %d of %d Nimbuses (%s) after %s", have, required, config.TopologyMinReplicationCount, limit)
		n.events.Add(cluster.Event{Kind: cluster.FewBlobReplicas, Topology: s.ID, Why: why})
	}
	return true, err
}

// replicateBlob waits until enough Nimbuses have the new version of a blob, which is the higher of its own replication factor and
// Nimbus's topology.min.replication.count. Unlike a submit, it does not wait for Nimbuses that are not running.
func (n *Nimbus) replicateBlob(ctx context.Context, key string) error {
	required := int(n.cfg.Conf.Int(config.TopologyMinReplicationCount, 1))
	if meta, err := n.blobs.Meta(ctx, key); err == nil {
		required = max(required, int(meta.GetReplicationFactor()))
	}
	have, err := n.blobsync.AwaitRunning(ctx, []string{key}, required, replicationLimit(n.cfg.Conf))
	if err != nil {
		return fmt.Errorf("wait for replicas of blob %q: %w; %w", key, err, cluster.ErrOutcomeUnknown)
	}
	if have < min(required, n.blobsync.Running()) {
		n.log.Warn("a blob was accepted with too few replicas", zap.String("blob", key), zap.Int("replicas", have), zap.Int("required", required))
	}
	return nil
}

// newID returns an id for a topology that no blob has. A former leader may have used the same number within this second.
func (n *Nimbus) newID(stem string) string {
	for {
		id, free := admission.TopologyID(stem, n.submitted.Add(1), n.now()), true
		for _, key := range model.TopologyKeys(id) {
			free = free && !n.blobs.Has(key) && !n.blobsync.Listed(key)
		}
		if free {
			return id
		}
	}
}
