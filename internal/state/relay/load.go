// SPDX-License-Identifier: Apache-2.0

// This file loads complete states into a cluster. The invariant is that either all of them take effect or none does.
//
//  1. Nimbus begins the load. It refuses a running topology, and existing states unless the load is forced. It forgets any earlier load
//     of the same scope, which can then no longer be committed.
//  2. The client sends each state to a supervisor, which stages it: the state is on disk, but under a name that nobody can open.
//  3. The client commits. Nimbus repeats its checks, and confirms that every state is staged. If the load replaces states, it then has
//     each supervisor stage replicas on others, so that the new states are as safe as the old ones from their first moment.
//  4. Nimbus writes one znode that lists the states and their replicas (statestore.Load). That write is the moment at which the load takes
//     effect.
//  5. Nimbus writes a replica-set record for each state, which starts a new history, names the load and discards the old history. It
//     then deletes the znode. It refuses to submit the topology while the znode exists.
//  6. Each supervisor sees its new record, deletes the discarded data, and renames the staged state or replica.
//
// A crash before step 4 leaves only staged states and replicas, which supervisors delete when the next load of the scope begins, or after
// their client has been silent for ten minutes. They never delete one whose load the znode or a record names. After a crash in step 5, the next
// leader continues from the znode. After one in step 6, the supervisor reads the records of its staged states when it starts. If it does not
// return, the state is recovered from its replicas like any other.

package relay

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/extension"
)

const (
	// awaitPause is the polling interval of Load.Await.
	awaitPause = 50 * time.Millisecond
	// batchBytes is the size at which a Writer sends the entries that it has collected.
	batchBytes = 1 << 20
	// maxText limits the lengths of a loaded state's component and encoder.
	maxText = 16 << 10
)

// LoadOptions say which existing states a load replaces.
type LoadOptions struct {
	// Force permits the load to replace or remove existing states.
	Force bool `json:"force,omitempty"`
	// Components limits the load to the states of these components. If it is empty, the load replaces all states of the scope.
	Components []string `json:"components,omitempty"`
}

// Covers reports whether the load replaces the states of a component. "count" does not cover "count/daily", which may be another bolt.
func (o LoadOptions) Covers(component string) bool {
	return len(o.Components) == 0 || slices.Contains(o.Components, component)
}

// LoadInfo describes a load. Nodes are the supervisors that can stage its states.
type LoadInfo struct {
	ID    string   `json:"id"`
	Scope Scope    `json:"scope"`
	Nodes []string `json:"nodes"`
	Free  Room     `json:"free,omitempty"`
	// Unstaged is set if one of them runs gust 0.3.0, so that replicas that the states need are built only after the commit.
	Unstaged bool `json:"unstaged,omitempty"`
}

// WriteRequest carries the bytes of a state's stream of records that follow Offset. The last one has Close, and stages the state.
type WriteRequest struct {
	ID     string              `json:"id"`
	Def    stateapi.Definition `json:"def"`
	Offset int64               `json:"offset"`
	Close  *Progress           `json:"close,omitempty"`
}

// Placed is a staged state with its supervisor.
type Placed struct {
	Def  stateapi.Definition `json:"def"`
	Node string              `json:"node"`
}

// CommitRequest lists all states of a load.
type CommitRequest struct {
	ID     string   `json:"id"`
	States []Placed `json:"states"`
	// Routings has the State.Routing of some components.
	Routings map[string]string `json:"routings,omitempty"`
	// Bases is the same for CutState.Basis.
	Bases map[string]string `json:"bases,omitempty"`
	// Gaps has the CutState.Gaps of the imported components, or the gaps that a rescale adds.
	Gaps map[string][]replica.InputGap `json:"gaps,omitempty"`
}

// ReplicateRequest names a staged state, and the hosts of its replicas by shard.
type ReplicateRequest struct {
	ID       string              `json:"id"`
	Def      stateapi.Definition `json:"def"`
	Replicas [][]replica.Peer    `json:"replicas"`
}

// StatusRequest asks about a committed load that has the given number of states.
type StatusRequest struct {
	ID     string `json:"id"`
	States int    `json:"states"`
}

// LoadStatus says how far a committed load has come.
type LoadStatus struct {
	// Open is set once all states have their names, and the topology can be submitted.
	Open bool `json:"open"`
	// Replicated is set once no further replica is being made. Replicas is the number that every state has.
	Replicated bool `json:"replicated"`
	Replicas   int  `json:"replicas"`
}

// StartLoad returns the operation with which Nimbus begins a load.
func StartLoad() Op[LoadOptions, LoadInfo] {
	return Op[LoadOptions, LoadInfo]{Name: "beginLoad", Changes: true}
}

// WriteLoad returns the operation that sends a part of a state to a supervisor.
func WriteLoad() Op[WriteRequest, struct{}] { return Op[WriteRequest, struct{}]{Name: "writeLoad"} }

// CommitLoad returns the operation with which Nimbus commits a load.
func CommitLoad() Op[CommitRequest, struct{}] {
	return Op[CommitRequest, struct{}]{Name: "commitLoad", Changes: true}
}

// AbortLoad returns the operation with which Nimbus ends a load. It does nothing to a committed one.
func AbortLoad() Op[string, struct{}] { return Op[string, struct{}]{Name: "abortLoad"} }

// StatusOfLoad returns the operation with which Nimbus reports on a committed load.
func StatusOfLoad() Op[StatusRequest, LoadStatus] {
	return Op[StatusRequest, LoadStatus]{Name: "loadStatus"}
}

// ListStaged returns the operation with which a supervisor lists the staged states of a load. It counts as a sign of life.
func ListStaged() Op[string, []stateapi.Definition] {
	return Op[string, []stateapi.Definition]{Name: "listStaged", Internal: true}
}

// ReplicateStaged returns the operation with which a supervisor sends a staged state to its replica hosts.
func ReplicateStaged() Op[ReplicateRequest, struct{}] {
	return Op[ReplicateRequest, struct{}]{Name: "replicateStaged", Internal: true}
}

// DropStaged returns the operation with which a supervisor deletes the scope's staged states, except those of committed loads.
func DropStaged() Op[struct{}, struct{}] {
	return Op[struct{}, struct{}]{Name: "dropStaged", Internal: true}
}

// CheckDefinition returns an error unless a state with this definition can be loaded.
func CheckDefinition(d stateapi.Definition) error {
	switch {
	case d.Component == "" || len(d.Component) > maxText || len(d.Encoder) > maxText:
		return Errorf(extension.Invalid, "a state's component is empty, or it or the encoder is longer than %d bytes", maxText)
	case d.Task < 0 || d.Tasks < 1:
		return Errorf(extension.Invalid, "a state of %s is that of task %d of %d", d.Component, d.Task, d.Tasks)
	case d.Shards < 1 || d.Shards > replica.MaxShards || d.Shards&(d.Shards-1) != 0:
		return Errorf(extension.Invalid, "a state of %s has %d shards, which is not a power of two up to %d", d.Component, d.Shards, replica.MaxShards)
	}
	return nil
}

// Load is a load in progress. It is safe for concurrent use.
type Load struct {
	LoadInfo

	caller Caller
	stop   func()
	// smallRequests is set once a large request has failed.
	smallRequests atomic.Bool

	mu        sync.Mutex // guards the fields below
	turn      int        // counts the states that were placed round robin
	routings  map[string]string
	bases     map[string]string
	gaps      map[string][]replica.InputGap
	staged    []Placed
	committed bool
}

// BeginLoad begins a load. The caller must close it.
func BeginLoad(ctx context.Context, c Caller, scope Scope, o LoadOptions) (*Load, error) {
	info, err := StartLoad().Ask(ctx, c, scope, "", o)
	if err != nil {
		return nil, err
	}
	if len(info.Nodes) == 0 {
		return nil, Errorf(extension.Unavailable, "no supervisor can take keyed state")
	}
	return &Load{LoadInfo: info, caller: c, stop: keepAlive(ctx, c, info.Scope, info.Nodes, info.ID)}, nil
}

// State returns the Writer of a state, whose topology and owner are replaced by the load's. If node is "", the supervisors take turns.
func (l *Load) State(def stateapi.Definition, node string) *Writer {
	l.mu.Lock()
	defer l.mu.Unlock()
	if node == "" {
		node = l.Nodes[l.turn%len(l.Nodes)]
		l.turn++
	}
	def.Name = l.Scope.Name(def.Component, def.Task)
	return &Writer{load: l, node: node, next: WriteRequest{ID: l.ID, Def: def}}
}

// Staged adds a state that a supervisor has staged in another way than through a Writer.
func (l *Load) Staged(def stateapi.Definition, node string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	def.Name = l.Scope.Name(def.Component, def.Task)
	l.staged = append(l.staged, Placed{Def: def, Node: node})
}

// Commit makes all staged states take effect.
func (l *Load) Commit(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, err := CommitLoad().Ask(ctx, l.caller, l.Scope, "", CommitRequest{ID: l.ID, States: l.staged, Routings: l.routings, Bases: l.bases, Gaps: l.gaps})
	if code := extension.CodeOf(err); err != nil && (code == "" || code == extension.Failed) {
		return fmt.Errorf("either all states were loaded or none, and gust state ls shows which: %w", err)
	}
	l.committed = err == nil
	return err
}

// Status reports on the load after Commit.
func (l *Load) Status(ctx context.Context) (LoadStatus, error) {
	l.mu.Lock()
	q := StatusRequest{ID: l.ID, States: len(l.staged)}
	l.mu.Unlock()
	return StatusOfLoad().Ask(ctx, l.caller, l.Scope, "", q)
}

// Await waits after Commit until the topology can be submitted, and if replicas is set, until the states have their replicas. It keeps
// waiting while Nimbus or a supervisor is unreachable.
func (l *Load) Await(ctx context.Context, replicas bool) error {
	for {
		status, err := l.Status(ctx)
		if code := extension.CodeOf(err); code == extension.Conflict || code == extension.Denied {
			return err
		}
		if status.Open && (status.Replicated || !replicas) {
			return nil
		}
		if err := clock.Wait(ctx, awaitPause); err != nil {
			return err
		}
	}
}

// Close aborts the load unless it was committed, even if ctx has ended.
func (l *Load) Close(ctx context.Context) {
	l.stop()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.committed {
		tell(context.WithoutCancel(ctx), AbortLoad(), l.caller, l.Scope, []string{""}, l.ID)
	}
}

// AddGaps notes the gaps that an export has for one of a component's states, or that a rescale causes.
func (l *Load) AddGaps(component string, gaps []replica.InputGap) {
	if len(gaps) == 0 { // A Nimbus of 0.6.0 refuses a request with gaps.
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.gaps == nil {
		l.gaps = map[string][]replica.InputGap{}
	}
	l.gaps[component] = replica.JoinGaps(l.gaps[component], gaps)
}

// SetRouting says how the input was grouped for which the states of a component were written.
func (l *Load) SetRouting(component, routing string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.routings == nil {
		l.routings = map[string]string{}
	}
	l.routings[component] = routing
}

// SetBasis says what else the states of a component were built from, unless that is "".
func (l *Load) SetBasis(component, basis string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bases == nil {
		l.bases = map[string]string{}
	}
	if basis != "" {
		l.bases[component] = basis
	}
}
