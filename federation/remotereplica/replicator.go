// SPDX-License-Identifier: Apache-2.0

// This file defines the cross-site replicator, which follows the placements and runs a sender for each remote replica that a
// state on this supervisor needs.

package remotereplica

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// pollInterval is the pause between two searches for states that need a remote replica but that no worker has opened. It is
	// also the pause after a failure.
	pollInterval = time.Second
	// clusterTimeout is how long the opening of a state waits for the cluster state.
	clusterTimeout = 2 * time.Second
)

// Cluster is what a Replicator needs of its site's cluster state; see cluster.State.
type Cluster interface {
	Spans(ctx context.Context) ([]multisite.Record, error)
	WatchSpans(ctx context.Context, changed func()) error
	StateWord(ctx context.Context, name stateapi.Name) (statestore.Record, error)
	ReportCopies(ctx context.Context, report replica.Report) error
	Assignment(ctx context.Context, topologyID string) (*storm.Assignment, error)
	DepotPort(ctx context.Context) (int, error)
	GatewayProof(ctx context.Context) ([]byte, error)
}

// Replicator is the cross-site replicator of one supervisor. It implements shard.Replicator by wrapping the implementation that
// replicates within the site.
type Replicator struct {
	shard.Copies // the former name of shard.Replicator, because this field's name is released
	// TLS encrypts the connections to this site's gateway. It may be nil, and must be set before the Replicator is used.
	TLS *peer.TLS

	site     string
	self     replica.Peer
	store    *shard.Store
	cluster  Cluster
	log      *zap.Logger
	bulkTurn chan struct{} // shared by all senders; see senderSource
	backlog  atomic.Int64  // likewise
	wake     chan struct{} // signals to Run that there are jobs
	waits    waitLog

	// mu guards the fields below. It is taken before a sender's mu.
	mu sync.Mutex
	// spans has the running multi-site topologies by name. It is nil until they have been read.
	records map[string]multisite.Record
	// readsBegun numbers the reads of spans, and readApplied is the number of the read that spans came from. Reads run
	// concurrently, and a slow one must not replace the result of a later one.
	readsBegun  uint64
	readApplied uint64
	// states has the states of multi-site topologies that may be changed here.
	states map[stateapi.Name]*admittedState
	// filling has the running attempts to fill states from a Store.
	filling map[stateapi.Name]*filling
	// jobs are waiting for Run to start them.
	jobs []func(context.Context)
}

// admittedState is a state that may be changed for as long as the placement epoch in its hello lasts.
type admittedState struct {
	def     stateapi.Definition
	hello   Hello
	host    string  // the gateway that the senders use
	senders senders // replaced and never changed in place, so Spread can use it without the lock
}

// NewReplicator returns the Replicator of the supervisor self. inside replicates within the site.
func NewReplicator(site string, self replica.Peer, store *shard.Store, inside shard.Replicator, c Cluster, log *zap.Logger) *Replicator {
	return &Replicator{
		Copies: inside, site: site, self: self, store: store, cluster: c, log: log.Named("courier"),
		bulkTurn: make(chan struct{}, 1), wake: make(chan struct{}, 1),
		states: map[stateapi.Name]*admittedState{}, filling: map[stateapi.Name]*filling{},
	}
}

// Run follows the placements, and runs the senders and fills, until ctx ends.
func (c *Replicator) Run(ctx context.Context) {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	changed := make(chan struct{}, 1)
	jobs.Go(func() { _ = c.cluster.WatchSpans(ctx, func() { notify(changed) }) }) // whatever ends this also ends the supervisor
	jobs.Go(func() { c.watchPlacements(ctx, changed) })
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
		}
		c.mu.Lock()
		for _, job := range c.jobs {
			jobs.Go(func() { job(ctx) })
		}
		c.jobs = nil
		c.mu.Unlock()
	}
}

// start queues a job for Run, which owns all goroutines. The caller holds mu.
func (c *Replicator) start(job func(context.Context)) {
	c.jobs = append(c.jobs, job)
	notify(c.wake)
}

// watchPlacements reacts to each change of the multi-site topologies. It also polls, but only while a read has failed, a
// topology needs remote replicas, or an arriving task has no supervisor yet.
func (c *Replicator) watchPlacements(ctx context.Context, changed <-chan struct{}) {
	var again <-chan time.Time
	var handled map[taskEpoch]bool
	for stale := true; ; {
		select {
		case <-ctx.Done():
			return
		case <-changed:
			stale = true
		case <-again:
		}
		if stale {
			stale = c.refresh(ctx, callTimeout) != nil
		}
		var more bool
		handled, more = c.prefetch(ctx, handled)
		again = nil
		if stale || c.replicateUnopened(ctx) || more {
			again = time.After(pollInterval)
		}
	}
}

// refresh reads the multi-site topologies, and updates the senders of each state to match. It never goes back to an older
// placement.
func (c *Replicator) refresh(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	c.mu.Lock()
	c.readsBegun++
	mine := c.readsBegun
	c.mu.Unlock()
	all, err := c.cluster.Spans(ctx)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if mine < c.readApplied {
		return nil
	}
	records := map[string]multisite.Record{}
	for _, s := range all {
		if old := c.records[s.Name]; old.ID == s.ID && old.Plan.Placement.After(s.Plan.Placement) {
			s.Plan = old.Plan
		}
		if !s.Ended {
			records[s.Name] = s
		}
	}
	c.records, c.readApplied = records, mine
	for name, st := range c.states {
		if !c.updateSenders(st) {
			delete(c.states, name)
		}
	}
	return nil
}

// statePlacement is what the current placement says about one state.
type statePlacement struct {
	multisite.Record
	component multisite.Component
	hello     Hello
	here      bool // whether the task runs in this site
}

// placementOf looks up a state. It returns false if the state belongs to no multi-site topology. The caller holds mu.
func (c *Replicator) placementOf(d stateapi.Definition) (statePlacement, bool) {
	s := c.records[d.Topology]
	if s.ID == "" {
		return statePlacement{}, false
	}
	component, task, ok := s.TaskOf(d)
	if !ok {
		return statePlacement{}, false
	}
	at := s.Plan.Placement
	hello := Hello{Topology: s.ID, Task: task, State: d.Component, Tenure: at.Came[task].Version, Shards: d.Shards, Encoder: d.Encoder}
	return statePlacement{s, component, hello, at.SiteOf(component, task) == c.site}, true
}

// updateSenders starts and stops the senders of a state to match the placement. It returns false if the state's placement epoch
// has ended. The caller holds mu.
func (c *Replicator) updateSenders(st *admittedState) bool {
	p, multiSite := c.placementOf(st.def)
	current := multiSite && p.here && p.hello == st.hello
	var wants []multisite.Want
	if current {
		wants = p.Wants(p.component, p.hello.Task)
	}
	o := senderSource{store: c.store, name: st.def.Name, bulkTurn: c.bulkTurn, backlog: &c.backlog, log: c.log}
	o.checkPrimary = func(ctx context.Context) error {
		_, err := c.primaryRecord(ctx, st.def.Name)
		return err
	}
	o.progress = func() replica.Progress { return c.progressOf(st.def.Name) }
	o.open = func(ctx context.Context, site string, t *transfer) (net.Conn, error) {
		w, err := c.primaryRecord(ctx, st.def.Name)
		if err != nil {
			return nil, err
		}
		if w.Fetch != "" { // the state is still to be restored from a remote replica, and must not overwrite it
			return nil, errNotPrimary
		}
		if w, err = c.withOwnStart(ctx, w); err != nil {
			return nil, err
		}
		hello := st.hello
		hello.Site, hello.Epoch, hello.Record = site, w.Config.Epoch, recordSummary(w)
		return c.dial(ctx, p.Host, hello.forTransfer(t))
	}
	// If another gateway has taken over, the streams to the previous one may hang, so the senders are replaced. Commits that waited
	// for the old senders must wait for the new ones.
	relocated := st.host != "" && st.host != p.Host
	if relocated {
		st.senders = st.senders.reconcile(nil, senderSource{}, nil)
	}
	st.host, st.senders = p.Host, st.senders.reconcile(wants, o, c.start)
	if relocated {
		for _, s := range st.senders {
			s.requireSync()
		}
	}
	return current
}

var errNotPrimary = fmt.Errorf("this supervisor is not the primary of the state: %w", stateapi.ErrNotReady)

// primaryRecord reads a state's replica-set record. It returns the record together with errNotPrimary unless this supervisor is
// the primary and the state has been opened.
func (c *Replicator) primaryRecord(ctx context.Context, name stateapi.Name) (replica.SetRecord, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	w, err := c.cluster.StateWord(ctx, name)
	if err == nil && (w.Config.Owner != c.self || !w.Config.Opened) {
		err = errNotPrimary
	}
	return w.SetRecord(), err
}

// dial connects to this site's gateway, authenticates, and returns the stream once the hello has been accepted.
func (c *Replicator) dial(ctx context.Context, host string, hello Hello) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	port, err := c.cluster.DepotPort(ctx)
	proof, err2 := c.cluster.GatewayProof(ctx)
	if err := errors.Join(err, err2); err != nil {
		return nil, err
	}
	raw, err := (&net.Dialer{KeepAlive: 5 * time.Second}).DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		return nil, fmt.Errorf("connect to the site's gateway: %w", err)
	}
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	defer stop()
	conn, err := c.TLS.Greet(raw, proof, true)
	if err == nil {
		err = newFrameConn(conn).roundTrip(frameHeader{Kind: kindHello, Hello: hello})
	}
	if err != nil {
		_ = raw.Close()
		return nil, err
	}
	return conn, nil
}

// replicateUnopened starts senders for the states on this supervisor that need a remote replica but that no worker has opened.
// It returns false if no topology needs remote replicas.
func (c *Replicator) replicateUnopened(ctx context.Context) (needed bool) {
	c.mu.Lock()
	for _, s := range c.records {
		needed = needed || s.Plan.Placement.Bringing != nil || s.Plan.Placement.Standbys[c.site] != ""
	}
	c.mu.Unlock()
	if !needed {
		return false
	}
	for _, n := range c.store.Namespaces() {
		c.mu.Lock()
		p, multiSite := c.placementOf(n.Definition)
		idle := multiSite && p.here && c.states[n.Name] == nil && len(p.Wants(p.component, p.hello.Task)) > 0
		c.mu.Unlock()
		if !idle {
			continue
		}
		stamp := p.Stamp(p.hello.Task)
		if w, err := c.primaryRecord(ctx, n.Name); err == nil && (stamp == "" || w.Came == stamp) {
			openCtx, cancel := context.WithTimeout(ctx, clusterTimeout)
			_, _ = c.Ready(openCtx, n.Definition) // the next poll tries again
			cancel()
		}
	}
	return true
}

// ReportGap implements shard.GapReporter, by asking the replication within the site.
func (c *Replicator) ReportGap(ctx context.Context, def stateapi.Definition, gap replica.InputGap) error {
	if reporter, ok := c.Copies.(shard.GapReporter); ok {
		return reporter.ReportGap(ctx, def, gap)
	}
	return nil
}
