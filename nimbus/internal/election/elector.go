// SPDX-License-Identifier: Apache-2.0

// The Elector: its settings, its collaborators and its state.

package election

import (
	"context"
	"sync/atomic"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// Deps holds the collaborators of an Elector. They must be set before any method is called.
type Deps struct {
	Model      *model.Model
	Store      Store
	Scheduling Scheduling
	Log        *zap.Logger

	// Self returns the address of this Nimbus, and Summary its entry for the list of Nimbus instances.
	Self    func() cluster.NimbusID
	Summary func() *storm.NimbusSummary
	// TakeOver loads the model and calls MarkLeading. After an error the Elector resigns and tries again.
	TakeOver func(ctx context.Context) error
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	Epoch() int64
	JoinElection(ctx context.Context, id cluster.NimbusID) (string, error)
	Leader(ctx context.Context) (id, node string, err error)
	Nimbuses(ctx context.Context) ([]*storm.NimbusSummary, error)
	Sessions() <-chan struct{}
	SetNimbus(ctx context.Context, summary *storm.NimbusSummary) error
	WatchElection(ctx context.Context, changed func()) error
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
	// wakeup makes Run check the election again.
	wakeup chan struct{}
}

// New returns an Elector that is not the leader. It starts nothing.
func New() *Elector { return &Elector{wakeup: make(chan struct{}, 1)} }
