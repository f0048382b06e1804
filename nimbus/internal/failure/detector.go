// SPDX-License-Identifier: Apache-2.0

// The Detector: its settings, its collaborators and its state.

package failure

import (
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
)

// Config holds the settings of a Detector. The fields of nimbus.Config describe them.
type Config struct {
	Detection       time.Duration
	LaunchTimeout   time.Duration
	RecoveryTimeout time.Duration
	TaskTimeout     time.Duration
	// Supervisors secures the calls to witnesses. It may be nil.
	Supervisors *thriftauth.Client
}

// Deps holds the collaborators of a Detector. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Events      Events
	Leader      Leader
	Replication Replication
	Scheduling  Scheduling
	Log         *zap.Logger
	Now         func() time.Time

	// Isolated, if not nil, is called when this leader seems to be cut off from all supervisors. It must not block.
	Isolated func()
	// Patience may be nil, in which case no worker is awaited.
	Patience Patience
	// ReadSupervisors has the registrations read again, and returns at once.
	ReadSupervisors func()
}

// Events is the event log.
type Events interface {
	Add(event cluster.Event)
}

// Leader is what this package needs from package election.
type Leader interface {
	Ready() bool
}

// Patience is what this package needs from package patience.
type Patience interface {
	Stakes(t *model.Topology) map[string]monitor.Stake
}

// Replication is what this package needs from package replication.
type Replication interface {
	NoteUnregistered(id string)
}

// Scheduling is what this package needs from package scheduling.
type Scheduling interface {
	Schedule()
}

// Detector records heartbeats and decides which supervisors and executors have failed. It is safe for concurrent use, except that
// only the scheduling loop may call StartPolling, Poll and Verdict.
type Detector struct {
	Deps
	cfg Config

	*heartbeats
	// late decides between the detection timeout and the longer one of an overloaded cluster.
	late lateBeats
	// suspects passes supervisors from Poll to Run, which probes them.
	suspects chan map[string]bool
	// watched does the same for the supervisors of awaited workers, and awaited has those workers.
	watched chan map[string]bool
	awaited atomic.Pointer[map[model.WorkerID]model.Wait]
	// addrs maps the supervisors whose workers have refused a connection to their last addresses.
	addrs sync.Map
	// lastPoll reveals a pause of this process. Only the scheduling loop's goroutine uses it.
	lastPoll time.Time
	// excused is when there was last no supervisor to hear, or Isolated was called. The same goroutine uses it.
	excused time.Time
	// decoders holds idle *beatDecoder values.
	decoders sync.Pool
}

// New returns a Detector that counts silence from now on. It starts nothing.
func New(cfg Config, now time.Time) *Detector {
	return &Detector{cfg: cfg, heartbeats: newHeartbeats(now), suspects: make(chan map[string]bool), watched: make(chan map[string]bool)}
}
