// SPDX-License-Identifier: Apache-2.0

// This file lets a gateway delete the buffers of topologies that have ended while another gateway was active.
//
// A topology that is merely missing may return with the cluster state (borders.go). The active gateway therefore lists those whose
// end it has seen in a ledger, before it deletes their buffers.

package gateway

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sitestore"
)

// maxEnded limits the topology ids in that ledger.
const maxEnded = 512

// recordEnd adds a topology to the ledger, in a site that elects its gateway.
func (g *Gateway) recordEnd(ctx context.Context, id string) {
	if g.term == nil {
		return
	}
	ledger := g.siteStore.EndedLedger(g.term.self)
	var ended []string
	err := ledger.Read(ctx, &ended)
	if err == nil {
		err = ledger.Write(ctx, append(ended[max(len(ended)-maxEnded+1, 0):], id))
	}
	if err != nil {
		g.Log.Warn("cannot record the end of a topology; another gateway may keep its buffers", zap.String("topology_id", id), zap.Error(err))
	}
}

// discardIfEnded deletes the buffers of a topology that is in the ledger and does not run again, and reports whether it has. No
// border may use them.
func (cfg Config) discardIfEnded(ctx context.Context, store *sitestore.Store, id string, log *zap.Logger) (bool, error) {
	var ended []string
	if err := store.EndedLedger(sitestore.GatewayID{}).Read(ctx, &ended); err != nil || !slices.Contains(ended, id) {
		return false, err
	}
	if s, err := store.Topology(ctx, id); err != nil || s != nil && !s.Ended { // It is admitted again after an expired lease.
		return false, err
	}
	log.Info("discarding the buffers of a topology that has ended", zap.String("topology_id", id))
	return true, os.RemoveAll(filepath.Join(cfg.Dir, id))
}
