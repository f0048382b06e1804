// SPDX-License-Identifier: Apache-2.0

// The Cache: its settings, its collaborators and its state.

package statistics

import (
	"context"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// Config holds the settings of a Cache. The fields of nimbus.Config describe them.
type Config struct {
	Conf config.Conf
}

// Deps holds the collaborators of a Cache. They must be set before any method is called.
type Deps struct {
	Model *model.Model
	Store Store
	Sites Sites
	Log   *zap.Logger
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	Errors(ctx context.Context, topologyID, component string) ([]*storm.ErrorInfo, error)
	Faulty(ctx context.Context, topologyID string) (map[string]bool, error)
	LastError(ctx context.Context, topologyID, component string) (*storm.ErrorInfo, error)
	WorkerBeatSince(ctx context.Context, topologyID, node string, port, known int64) (packed []byte, version int64, err error)
}

// Sites is the part of the sites' znodes that this package uses.
type Sites interface {
	StatsSince(ctx context.Context, topologyID, site string, known int64) (stats multisite.Stats, version int64, err error)
}

// Cache reads the statistics of topologies on demand, and keeps what it has decoded. It is safe for concurrent use.
type Cache struct {
	Deps
	cfg Config

	mu sync.Mutex
	// entries is indexed by topology id and guarded by mu.
	entries map[string]*entry
}

// New returns an empty Cache.
func New(cfg Config) *Cache { return &Cache{cfg: cfg, entries: map[string]*entry{}} }
