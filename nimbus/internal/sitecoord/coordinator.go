// SPDX-License-Identifier: Apache-2.0

// The Coordinator: its settings, its collaborators and its state.

package sitecoord

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

// Config holds the settings of a Coordinator. The fields of nimbus.Config describe them.
type Config struct {
	Conf         config.Conf
	GatewayPorts [2]int
	Host         string
	Site         sites.Config
	// Directory has the current peers. Those of Site are the ones at the start.
	Directory *roster.Directory
}

// Deps holds the collaborators of a Coordinator. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Store       Store
	Blobs       Blobs
	Catalog     Catalog
	Events      Events
	Health      Health
	Leader      Leader
	Replication Replication
	Scheduling  Scheduling
	Sites       Sites
	Statistics  Statistics
	Intake      Intake
	Log         *zap.Logger
	Now         func() time.Time
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	Batch() *cluster.Batch
	Credentials(ctx context.Context, topologyID string) (*storm.Credentials, error)
	SetLogConfig(ctx context.Context, topologyID string, levels *storm.LogConfig) error
}

// Blobs is the part of the blob store that this package uses.
type Blobs interface {
	Keys() []string
	Open(key string) (*blobstore.Blob, error)
	Stat(key string) (size, version int64, err error)
}

// Catalog is what this package needs from package catalog.
type Catalog interface {
	Discard(id string)
	ReadCode(ctx context.Context, id string) (*model.Code, error)
	Replace(ctx context.Context, key, path string) error
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Leader is what this package needs from package election.
type Leader interface {
	AssertLeader() error
	Ready() bool
}

// Replication is what this package needs from package replication.
type Replication interface {
	StatefulComponents() func(t *model.Topology, component string) bool
	Wake()
}

// Scheduling is what this package needs from package scheduling.
type Scheduling interface {
	Schedule()
	Transition(ctx context.Context, id string, r lifecycle.Request) error
	WriteBase(ctx context.Context, id string, base *storm.StormBase) error
}

// Sites is the part of the sites' znodes that this package uses.
type Sites interface {
	ActiveGateway(ctx context.Context) (sitestore.ActiveGateway, error)
	GatewayProof(ctx context.Context) ([]byte, error)
	Report(ctx context.Context) (sitestore.Report, error)
	Topology(ctx context.Context, topologyID string) (*multisite.Record, error)
	WatchActiveGateway(ctx context.Context, changed func(sitestore.ActiveGateway)) error
	WatchStreamEndpoint(ctx context.Context, changed func(sitestore.StreamEndpoint)) error
}

// Statistics is what this package needs from package statistics.
type Statistics interface {
	Local(ctx context.Context, t *model.Topology) (*stats.Topology, error)
}

// Coordinator is this site's side of all multi-site topologies. It is safe for concurrent use.
type Coordinator struct {
	Deps
	cfg Config

	// mu is held while a multi-site topology is stored, placed or given an order, so that quotas and ports are checked against a stable
	// set of topologies. It is taken before model.Model.Change.
	mu sync.Mutex
	// portsAllotted counts the gateway ports tried so far, which makes the allotment round-robin. It is guarded by mu.
	portsAllotted int

	// gateway is where the cluster state says that the site's gateway runs.
	gateway gatewayLocation
	staged  stagedFiles
	digests digests
}

// New returns a Coordinator. It starts nothing.
func New(cfg Config) *Coordinator { return &Coordinator{cfg: cfg} }

// Intake is Nimbus's submit path. Site parts and orders from other sites pass the same checks as those of local clients.
type Intake interface {
	// Offer opens a download session for the JSON of a site part.
	Offer(part multisite.SitePart) (session string, size int64, err error)
	// InboxPath resolves the location of an upload, and refuses anything but a regular file in the inbox.
	InboxPath(location string) (string, error)
	// CopyToInbox copies a file into the inbox, and returns the path of the copy.
	CopyToInbox(path string) (string, error)
	// Topology validates a site part and builds its topology, without storing anything.
	Topology(ctx context.Context, d multisite.Delivery, part multisite.SitePart) (*model.Topology, error)
	// Reserve holds a topology's name until free is called.
	Reserve(ctx context.Context, name string) (free func(), err error)
	// Store stores a new topology. It calls Exclusive, so the caller must not hold the Coordinator's lock.
	Store(ctx context.Context, s *model.Submission) error
	// AddCredentials adds to the credentials of a topology.
	AddCredentials(ctx context.Context, id string, creds map[string]string) error
	// CheckRebalance validates the options of a rebalance, and returns them as they may be applied.
	CheckRebalance(ctx context.Context, t *model.Topology, options *storm.RebalanceOptions) (*storm.RebalanceOptions, error)
}
