// SPDX-License-Identifier: Apache-2.0

// The Controller: its settings, its collaborators and its state.

package scaleout

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	policy "github.com/gust-stream/gust/topology/scaleout"
)

// Deps holds the collaborators of a Controller. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Store       Store
	Events      Events
	Leader      Leader
	Replication Replication
	Log         *zap.Logger
	Now         func() time.Time

	// Find returns the topology with the name that an operator gave. It fails if this Nimbus is not the leader.
	Find func(ctx context.Context, name string) (*model.Topology, error)
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	MakeRoutes(ctx context.Context, topologyID string) error
	Measures(ctx context.Context, topologyID string) (map[int32]policy.Measure, error)
	RemoveRoutes(ctx context.Context, topologyID string) error
	Routed(ctx context.Context) ([]string, error)
	Routes(ctx context.Context, topologyID string) (policy.Routes, error)
	SetRoutes(ctx context.Context, topologyID string, routes policy.Routes) error
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Leader is what this package needs from package election.
type Leader interface {
	Ready() bool
}

// Replication is what this package needs from package replication.
type Replication interface {
	StatefulComponents() func(t *model.Topology, component string) bool
}

// Controller sets the routes from overloaded tasks to their helper instances. It is safe for concurrent use.
type Controller struct {
	Deps

	// mu is held while routes are read, changed and written, so that an operator and the policy do not overwrite each other.
	mu sync.Mutex
}

// New returns a Controller. It starts nothing.
func New() *Controller { return &Controller{} }
