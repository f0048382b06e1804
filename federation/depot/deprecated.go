// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names of the package.

package depot

import (
	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/remotereplica"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// Origin has moved.
//
// Deprecated: Use [remotereplica.Origin].
type Origin = remotereplica.Origin

// MirrorKind has moved.
//
// Deprecated: Use [remotereplica.MirrorKind].
const MirrorKind = remotereplica.MirrorKind

// Cluster has moved.
//
// Deprecated: Use [remotereplica.Cluster].
type Cluster = remotereplica.Cluster

// Courier has moved.
//
// Deprecated: Use [remotereplica.Replicator].
type Courier = remotereplica.Replicator

// NewCourier has moved.
//
// Deprecated: Use [remotereplica.NewReplicator].
func NewCourier(site string, self replica.Peer, store *shard.Store, inside shard.Replicator, c Cluster, log *zap.Logger) *Courier {
	return remotereplica.NewReplicator(site, self, store, inside, c, log)
}

// ErrNoReplica has moved.
//
// Deprecated: Use [remotereplica.ErrNoReplica].
var ErrNoReplica = remotereplica.ErrNoReplica

// Reported has moved.
//
// Deprecated: Use [remotereplica.Reported].
type Reported = remotereplica.Reported

// Config has moved.
//
// Deprecated: Use [remotereplica.Config].
type Config = remotereplica.Config

// GatewaysCluster has moved.
//
// Deprecated: Use [remotereplica.GatewaysCluster].
type GatewaysCluster = remotereplica.GatewaysCluster

// Depot has moved.
//
// Deprecated: Use [remotereplica.Store].
type Depot = remotereplica.Store

// New has moved.
//
// Deprecated: Use [remotereplica.New].
func New(cfg Config, state GatewaysCluster, log *zap.Logger) *Depot {
	return remotereplica.New(cfg, state, log)
}

// Kind has moved.
//
// Deprecated: Use [remotereplica.Kind].
const Kind = remotereplica.Kind

// Hello has moved.
//
// Deprecated: Use [remotereplica.Hello].
type Hello = remotereplica.Hello
