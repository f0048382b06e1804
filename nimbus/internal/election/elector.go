// SPDX-License-Identifier: Apache-2.0

// The Elector: its settings, its collaborators and its state.

package election

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// Deps holds the collaborators of an Elector. They must be set before any method is called.
type Deps struct {
	Model      *model.Model
	Store      Store
	Blobs      Blobs
	Events     Events
	Scheduling Scheduling
	Log        *zap.Logger

	// Self returns the address of this Nimbus, and Summary its entry for the list of Nimbus instances.
	Self    func() cluster.NimbusID
	Summary func() *storm.NimbusSummary
	// TakeOver fences the writes with the given entry, loads the model and calls MarkLeading. After an error the Elector resigns and
	// tries again.
	TakeOver func(ctx context.Context, entry string) error
	// ProbeTLS makes the Elector watch the TLS ports of other Nimbuses, because their other ports are closed.
	ProbeTLS bool
	// LostAfter is how long the machine of another Nimbus may not answer before that is evicted. With 0, its session has to expire.
	LostAfter time.Duration
}

// Store is the part of the cluster state that this package uses. It must be fenced.
type Store interface {
	Candidates(ctx context.Context) ([]cluster.Candidate, error)
	Epoch() int64
	Evict(ctx context.Context, c cluster.Candidate) error
	Fence() string
	JoinElection(ctx context.Context, id cluster.NimbusID) (string, error)
	Nimbuses(ctx context.Context) ([]*storm.NimbusSummary, error)
	SetNimbus(ctx context.Context, summary *storm.NimbusSummary) error
	WatchElection(ctx context.Context, changed func()) error
	WatchNimbuses(ctx context.Context, changed func()) error
}

// Blobs is what this package needs from package blobsync.
type Blobs interface {
	BetterCandidate(ctx context.Context) (addr string, err error)
	Follow(entry string, candidates []cluster.Candidate, nimbuses []*storm.NimbusSummary)
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Scheduling is what this package needs from package scheduling.
type Scheduling interface {
	CancelDelayed()
}

// Elector takes part in the leader election, and tells the other parts whether this Nimbus may act. It is safe for concurrent use.
type Elector struct {
	Deps

	// leader is true from the end of a takeover until this Nimbus resigns.
	leader atomic.Bool
	// epoch is the epoch of the session in which the last takeover began. The model is valid only in that epoch.
	epoch atomic.Int64
	// wakeup makes Run check the election again, and reload makes it take over again if it leads.
	wakeup chan struct{}
	reload atomic.Bool
	// isolated makes it let another candidate lead.
	isolated atomic.Bool
	// lost holds the last cluster.Candidate whose machine has stopped answering.
	lost atomic.Value
	// resigning is held while leader changes, so that a resignation cannot unload the model of the next takeover.
	resigning sync.Mutex

	// Only the goroutine that follows the election uses the remaining fields.

	mine candidacy
	// connected is when this Nimbus first entered the election in the session epoch connectedIn.
	connected   time.Time
	connectedIn int64
	// followed is the last other leader, until this Nimbus takes over.
	followed cluster.Candidate
	// yields holds the recent times at which this Nimbus let another go first.
	yields []time.Time
	// failingSince is the time since which all takeovers with the current entry have failed, or zero.
	failingSince time.Time
	probes       probes
}

// New returns an Elector that is not the leader. It starts nothing.
func New() *Elector {
	return &Elector{wakeup: make(chan struct{}, 1), probes: probes{cancels: map[cluster.Candidate]context.CancelFunc{}}}
}
