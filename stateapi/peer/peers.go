// SPDX-License-Identifier: Apache-2.0

// This file has Peers, this machine's role as a primary. It passes replica-set records on to the tasks, and owns their goroutines and their
// connections to other supervisors.

package peer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// retryPause is the wait before something that failed is tried again.
	retryPause = 300 * time.Millisecond
	// reportPause is the wait before a report that Nimbus has not acted on is sent again.
	reportPause = 2 * time.Second
	// relinquishPause is how often a former primary checks whether the new primary has opened the state.
	relinquishPause = 10 * time.Second
	// confirmWait is how long a primary that is still opening its state delays the answer to a request for a confirmation.
	confirmWait = time.Second
	// forgetPause is how often Peers.Forget checks whether Nimbus has removed the state.
	forgetPause = 20 * time.Millisecond
)

// Control gives access to Nimbus and to its decisions.
type Control interface {
	// Word reads a task's current replica-set record from the cluster state, never from a cache. Its Epoch is 0 if there is none.
	Word(ctx context.Context, name stateapi.Name) (replica.SetRecord, error)
	// Report sends a report to Nimbus. If Nimbus acts on it, the result is a new record.
	Report(ctx context.Context, r replica.Report) error
	// Addr returns the address on which a peer listens.
	Addr(ctx context.Context, p replica.Peer) (string, error)
}

// Config configures Peers.
type Config struct {
	Self    replica.Peer
	Key     []byte // the secret by which peers authenticate; known to all peers of the site and to nobody else
	Store   *shard.Store
	Control Control
	// CopyBytes limits the bytes per second for new replicas and migrations, so that they do not starve the topologies' streams. 0 means no
	// limit. Recovery is never limited.
	CopyBytes int
	// Claims may be nil. Data that no record accounts for is then kept without a report.
	Claims Claims
	// Retain has no effect.
	//
	// Deprecated: Data that no record accounts for is kept until an operator resolves the conflict.
	Retain time.Duration
	// TLS encrypts the connections to other peers. It may be nil.
	TLS *TLS
	// Downloading reports whether this machine is fetching a topology's code. A recovery that has just begun pauses its transfer meanwhile.
	// Downloading may be nil.
	Downloading func() bool
}

// Peers is this machine in its role as a primary. It implements the store's shard.Replicator.
type Peers struct {
	Config
	log    *zap.Logger
	limit  *rate.Limiter // the bandwidth limit (Config.CopyBytes); nil if there is no limit
	rounds chan struct{} // a semaphore that limits the rounds of erasure coding in progress
	host   *ReplicaHost  // stores the records that this machine acts on; see ReplicaHost.FeedFrom

	serveAfter  time.Duration // how long a load may take before clients use the partly loaded state
	queueMemory int           // how many bytes of changes one transfer queues in memory

	activity atomic.Uint64 // counts changes and requests, which shows whether the machine is idle

	buffers sync.Pool // the buffers into which links read chunks

	auditing  sync.Mutex    // held while tasks are compared with their records
	auditWake chan struct{} // signals runAudits that there is work

	mu      sync.Mutex      // guards the fields below
	ctx     context.Context //nolint:containedctx // Run's context; nil unless Run is active
	group   sync.WaitGroup  // the goroutines that Run waits for; Run does not hold mu while it waits
	remotes map[replica.Peer]*remote
	tasks   map[stateapi.Name]*task

	pendingAudits map[stateapi.Name]bool // the tasks that are waiting for an audit
}

// New returns Peers, which do nothing until Run is called.
func New(c Config, log *zap.Logger) *Peers {
	p := &Peers{Config: c, log: log.Named("peers"), remotes: map[replica.Peer]*remote{}, tasks: map[stateapi.Name]*task{}}
	p.auditWake, p.pendingAudits = make(chan struct{}, 1), map[stateapi.Name]bool{}
	p.queueMemory = defaultQueueMemory
	p.serveAfter = serveAfter
	p.rounds = make(chan struct{}, roundsAtOnce)
	if c.CopyBytes > 0 {
		p.limit = rate.NewLimiter(rate.Limit(c.CopyBytes), max(c.CopyBytes/10, chunk))
	}
	return p
}

// Run runs the tasks and the audits until ctx ends.
func (p *Peers) Run(ctx context.Context) error {
	defer p.group.Wait()
	p.mu.Lock()
	p.ctx = ctx
	for _, t := range p.tasks {
		p.spawnLocked(t.run)
	}
	p.mu.Unlock()
	p.spawn(p.loadLocalStates)
	p.spawn(p.runAudits)
	<-ctx.Done()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ctx = nil
	for _, r := range p.remotes {
		control, _ := r.links()
		r.reset(control)
	}
	return nil
}

// loadLocalStates starts a task for each state on this machine's disk. The task then reads the state's record, and either resumes as its
// primary or relinquishes it.
func (p *Peers) loadLocalStates(ctx context.Context) {
	if p.storeReady(ctx) != nil {
		return
	}
	for _, n := range p.Store.Namespaces() {
		p.task(n.Definition)
	}
	// Imported states get a task too, because an earlier process may have ended before it acted on their records.
	for _, staged := range p.Store.Staged() {
		p.task(staged.Definition)
	}
}

// Configure passes a replica-set record, usually from a notification, to the state's task. It ignores a record that is out of date or does
// not cover the data on this machine. It starts a task only if the record names this machine as the primary or the migration target.
// If the record asks which data this machine has, an audit answers.
func (p *Peers) Configure(w replica.SetRecord) {
	if w.HoldingOf(p.Self).Pending {
		p.requestAudit(w.Def.Name)
	}
	p.configure(w)
}

// configure applies a task's replica-set record. It returns false if it ignores the record, because the record does not cover the data on
// this machine or is older than the stored record.
func (p *Peers) configure(w replica.SetRecord) bool {
	for {
		t := p.find(w.Def.Name)
		switch {
		case t == nil && w.Config.Owner != p.Self && !w.Config.Heir.Is(p.Self):
			return true
		// A record that does not cover the local data is ignored. The record of a removed state is applied without that check, because it
		// only ends the task.
		case w.Exists() && !p.admits(w):
			return false
		// The running task has another definition of the state than the record, which it got from a client or before the state was removed.
		// It is retired, so that a new task replaces it.
		case t != nil && t.def != w.Def:
			t.retire()
		case p.task(w.Def).configure(w):
			return true
		}
	}
}

// admits reports whether a record covers the data on this machine, and if so makes it the stored record. It requests an audit of an
// existing record that neither covers the data nor is an older version of the stored record.
func (p *Peers) admits(w replica.SetRecord) bool {
	if p.host == nil {
		return true
	}
	return w.Exists() && p.host.admit(w) == admitted
}

// saveRecords returns when the records that this machine has acted on are durable.
func (p *Peers) saveRecords(ctx context.Context) error {
	if p.host == nil {
		return nil
	}
	return p.host.saveRecords(ctx)
}

// Reread reads the records of all known tasks again. It is for a machine that was disconnected and may have missed notifications.
func (p *Peers) Reread(ctx context.Context) error {
	for _, t := range p.all() {
		t.mu.Lock()
		hasRecord := t.config.Epoch != 0
		// All replicas are synced again, because a record that this machine has missed may have let a host delete its replica.
		if t.primary != nil {
			t.primary.Lost("")
			t.sendDue()
		}
		t.mu.Unlock()
		if !hasRecord { // A task that has no record yet is skipped, because it reads its record by itself.
			continue
		}
		switch w, err := p.readRecord(ctx, t.def.Name); {
		case err != nil:
			return err
		case w.Config.Epoch == 0: // the state was removed or the cluster state lost; an audit decides about the data
			t.retire()
			p.requestAudit(t.def.Name)
		default:
			p.Configure(w)
		}
	}
	return nil
}

// task finds or starts the task of a state.
func (p *Peers) task(def stateapi.Definition) *task {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := p.tasks[def.Name]
	if t == nil {
		t = &task{
			peers: p, def: def, wake: make(chan struct{}, 1), changed: make(chan struct{}),
			busy: map[replica.Peer]bool{}, installs: map[replicaID]*install{},
		}
		p.tasks[def.Name] = t
		p.spawnLocked(t.run)
	}
	return t
}

// all returns the tasks that are currently known.
func (p *Peers) all() []*task {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Values(p.tasks))
}

// pace waits until the bandwidth limit allows the given number of bytes, which must not exceed a chunk.
func (p *Peers) pace(ctx context.Context, bytes int) error {
	if p.limit == nil {
		return nil
	}
	return p.limit.WaitN(ctx, bytes)
}

// spawn runs do in a goroutine that Run owns. It does nothing unless Run is active.
func (p *Peers) spawn(do func(ctx context.Context)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spawnLocked(do)
}

// spawnLocked runs do in a goroutine that Run owns, and does nothing unless Run is active. The caller holds mu.
func (p *Peers) spawnLocked(do func(ctx context.Context)) {
	if ctx := p.ctx; ctx != nil {
		p.group.Go(func() { do(ctx) })
	}
}

func (p *Peers) remote(peer replica.Peer) *remote {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.remotes[peer]
	if r == nil {
		r = &remote{
			peer: peer, self: p.Self, key: p.Key, tls: p.TLS, addr: p.Control.Addr, buffers: &p.buffers, installs: make(chan struct{}, installsAtOnce),
		}
		p.remotes[peer] = r
	}
	return r
}

// Ready waits until this machine may serve a task's state, and returns the state's definition.
func (p *Peers) Ready(ctx context.Context, def stateapi.Definition) (stateapi.Definition, error) {
	for {
		t := p.task(def)
		err := t.ready(ctx)
		if !errors.Is(err, errRetired) || ctx.Err() != nil {
			return t.def, err
		}
	}
}

// ReportGap tells Nimbus of a gap that a task is about to cause; see shard.GapReporter.
func (p *Peers) ReportGap(ctx context.Context, def stateapi.Definition, gap replica.InputGap) error {
	w, err := p.readRecord(ctx, def.Name)
	if err == nil {
		err = p.Control.Report(ctx, w.GapReport(p.Self, gap.Cause, gap.From))
	}
	if err != nil {
		return fmt.Errorf("record the state's gap: %w: %w", err, stateapi.ErrNotReady)
	}
	return nil
}

// Forget asks Nimbus to remove a state of which this machine is the primary, and returns when the record has changed. It deletes nothing
// itself: the new record discards the state's history, which lets each supervisor delete its data (see delete.go). Forget does not wait if
// the removal is an expiry, which Nimbus may refuse.
func (p *Peers) Forget(ctx context.Context, def stateapi.Definition) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for {
		w, err := p.readRecord(ctx, def.Name)
		if err == nil && !p.isPrimaryOf(w) {
			return p.forgetLocally(ctx, def.Name)
		}
		if err == nil {
			err = p.Control.Report(ctx, replica.Report{Def: def, From: p.Self, Epoch: w.Config.Epoch, Gone: true, Expired: shard.IsExpiring(ctx)})
		}
		if err == nil && shard.IsExpiring(ctx) {
			return shard.ErrLeftToNimbus
		}
		if err == nil && clock.Wait(ctx, forgetPause) != nil {
			err = errors.New("nimbus does not answer")
		}
		if err != nil {
			return fmt.Errorf("ask Nimbus to remove a state: %w", err)
		}
	}
}

// forgetLocally handles a request to remove a state of which this machine is not the current primary. It returns nil if the store may
// delete the local data, as for an operator's removal. An expiry may not delete it, because the data may be the last copy of a state that
// is in use, or one side of a conflict. The data is then deleted when the state is removed.
func (p *Peers) forgetLocally(ctx context.Context, name stateapi.Name) error {
	p.requestAudit(name)
	if shard.IsExpiring(ctx) && p.host != nil {
		return shard.ErrLeftToNimbus
	}
	return nil
}

// isPrimaryOf reports whether the record names this machine as the primary, and the data here belongs to the record's history.
func (p *Peers) isPrimaryOf(w replica.SetRecord) bool {
	return w.Config.Owner == p.Self && !p.hasOtherHistory(w)
}

// hasOtherHistory reports whether the data on this machine may belong to a different history than the record.
func (p *Peers) hasOtherHistory(w replica.SetRecord) bool {
	return p.host != nil && p.host.admit(w) == unsettled
}

// find returns the task of a name, or nil.
func (p *Peers) find(name stateapi.Name) *task {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.tasks[name]
}

// Damaged closes a state that the store has found damaged, so that it is recovered from its replicas; see shard.Replicator.
func (p *Peers) Damaged(name stateapi.Name) {
	t := p.find(name)
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stepDown()
	t.adopted = 0 // Forget that a recovery has brought the state into memory, so that the damaged state is fetched again.
	t.notify()
}

// signal wakes the receiver of c, which has room for one signal, without blocking.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// readRecord reads a task's current replica-set record from the cluster state.
func (p *Peers) readRecord(ctx context.Context, name stateapi.Name) (replica.SetRecord, error) {
	return p.Control.Word(ctx, name)
}
