// SPDX-License-Identifier: Apache-2.0

// The Service, which authorizes requests and dispatches them.

package states

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
)

const (
	// maxCalls limits the requests in progress, which do not count against nimbus.thrift.threads.
	maxCalls = 256
	// maxName limits the length of a topology's name and of an owner.
	maxName = 1024
	// maxClients limits the addresses of supervisors for which a client is kept. In containers, each restart may bring a new address.
	maxClients = 4096
)

// Config holds the settings of a Service.
type Config struct {
	Site string
	// Supervisors says how Nimbus connects to supervisors.
	Supervisors *thriftauth.Client
	// Connect, if not nil, replaces those connections, for a simulation.
	Connect func(addr string) relay.Caller
}

// Deps holds the collaborators of a Service. They must be set before any method is called.
type Deps struct {
	Model       *model.Model
	Store       Store
	Cluster     *cluster.State
	Leader      Leader
	Replication Replication
	Halts       Halts
	// ClusterFor returns the cluster state as it creates znodes that a topology's workers can read.
	ClusterFor func(topologies ...*model.Topology) *cluster.State
	// Sites and Gateway may be nil in a cluster that is not a site.
	Sites   Sites
	Gateway Gateway
	// Submitter returns the owner that a topology of the caller would have.
	Submitter func(ctx context.Context, topology string) (owner, principal string, err error)
	// PartOwner returns the owner that a site part would have if its home has no user of its own. It may be nil if Gateway is.
	PartOwner func(ctx context.Context, home, topology string) (string, error)
	// Authorize returns an error unless the caller may use the states of a scope. running is their topology, or nil.
	Authorize func(ctx context.Context, operation string, scope relay.Scope, running *model.Topology) error
	// Refuse returns why, and writes it to the audit log if it denies the request.
	Refuse func(ctx context.Context, operation string, scope relay.Scope, why error) error
	// Allows is like Authorize, but writes nothing to the audit log. Only administrators may use the empty scope.
	Allows func(ctx context.Context, scope relay.Scope, running *model.Topology) bool
	// CheckName returns an error unless a topology can have this name.
	CheckName func(name string) error
}

// Store is the part of the keyed states' znodes that this package uses.
type Store interface {
	Claims(ctx context.Context) (map[stateapi.Name][]replica.Claim, error)
	Hosts(ctx context.Context) (map[string]statestore.Host, error)
	Inventories(ctx context.Context) (map[string]statestore.Inventory, error)
	Key(ctx context.Context) ([]byte, error)
	Records(ctx context.Context) (records []statestore.Record, after uint64, err error)
	RecordsOf(ctx context.Context, topology, owner string) ([]replica.SetRecord, error)
}

// Leader is what this package needs from package election.
type Leader interface {
	AssertLeader() error
}

// Replication is what this package needs from package replication.
type Replication interface {
	AcceptEmpty(picks func(stateapi.Name) bool) int
	AwaitSurvey(ctx context.Context) error
	CheckUserOf(ctx context.Context, home, name, user string) error
	ClaimNameOf(ctx context.Context, home, name, user string) error
	CommitLoad(ctx context.Context, load statestore.Load) error
	Halted() []stateapi.Name
	Need(topology, owner string)
}

// Halts is what this package needs from package statistics.
type Halts interface {
	Halts(ctx context.Context, t *model.Topology) ([]problems.Halt, error)
}

// Service answers and relays requests about keyed states. It is safe for concurrent use.
type Service struct {
	Deps
	cfg Config

	mux      relay.Mux
	register sync.Once // fills mux at the first request

	mu      sync.Mutex // guards the fields below
	calls   int
	clients map[string]*relay.Client // by the supervisor's address
	tunnels map[string]*relay.Client // by site
	key     []byte
	keyRead time.Time
	busy    map[relay.Scope]chan struct{} // closed when the scope is unlocked
	loads   map[relay.Scope]load
}

// New returns a Service. It starts nothing.
func New(cfg Config) *Service {
	return &Service{
		cfg: cfg, clients: map[string]*relay.Client{}, tunnels: map[string]*relay.Client{},
		busy: map[relay.Scope]chan struct{}{}, loads: map[relay.Scope]load{},
	}
}

// operations registers what Nimbus answers itself.
func (s *Service) operations(m *relay.Mux) {
	s.siteOperations(m)
	relay.List().Handle(m, s.list)
	relay.BeginCut().Handle(m, s.beginCut)
	relay.FindSites().Handle(m, s.findSites)
	relay.PrepareCut().Handle(m, s.prepareCut)
	relay.HoldCut().Handle(m, s.holdCut)
	relay.ReleaseCut().Handle(m, s.release)
	relay.StartLoad().Handle(m, s.beginLoad)
	relay.CommitLoad().Handle(m, s.commitLoad)
	relay.AbortLoad().Handle(m, s.abortLoad)
	relay.StatusOfLoad().Handle(m, s.loadStatus)
}

// Clients returns the handler of clients' requests.
func (s *Service) Clients() relay.Caller { return clients{s} }

type clients struct{ s *Service }

func (c clients) Call(ctx context.Context, r *relay.Request) (answer *relay.Answer, err error) {
	s := c.s
	if err := s.Leader.AssertLeader(); err != nil {
		return nil, extension.WithCode(extension.Unavailable, err)
	}
	site := r.Site
	r.Site = ""
	switch {
	case r.From != nil && site != "":
		err = relay.Errorf(extension.Denied, "a request of another site is not passed on")
	case r.From != nil:
		r.Scope, err = s.admitPeer(ctx, r)
		r.From = nil
	case site != "":
		r.Scope, err = s.admit(ctx, r.Op+" in site "+site, r.Scope)
	case !inspect.Selects(r): // Those operations authorize each scope that they find; see selection.go.
		r.Scope, err = s.admit(ctx, r.Op, r.Scope)
	}
	if err != nil {
		return nil, err
	}
	defer s.count(-1)
	if s.count(1) > maxCalls {
		return nil, relay.Errorf(extension.Unavailable, "more than %d requests about keyed state are in progress; try again", maxCalls)
	}
	r.Internal = false
	s.register.Do(func() { s.operations(&s.mux) })
	rpc.Aside(ctx, func() {
		switch {
		case site != "" && site != s.cfg.Site:
			answer, err = s.passOn(ctx, site, r)
		case r.Node == "":
			answer, err = s.mux.Call(ctx, r)
		default:
			answer, err = s.relay(ctx, r)
		}
	})
	return answer, err
}

func (s *Service) count(change int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls += change
	return s.calls
}

// admit completes a scope with its owner, and checks that the caller may use it.
func (s *Service) admit(ctx context.Context, operation string, scope relay.Scope) (_ relay.Scope, err error) {
	if len(scope.Topology) > maxName || len(scope.Owner) > maxName || len(operation) > maxName {
		return scope, relay.Errorf(extension.Invalid, "a name is longer than %d bytes", maxName)
	}
	if err := s.CheckName(scope.Topology); err != nil {
		return scope, err
	}
	t := s.Model.ByName(scope.Topology)
	switch {
	case scope.Owner == "" && t != nil:
		scope.Owner = t.StateOwner()
	case scope.Owner == "":
		if scope.Owner, _, err = s.Submitter(ctx, scope.Topology); err != nil {
			return scope, err
		}
	case t != nil && t.StateOwner() != scope.Owner:
		t = nil
	}
	return scope, s.Authorize(ctx, operation, scope, t)
}

// lock serializes the cuts and the steps of loads that concern one scope.
func (s *Service) lock(ctx context.Context, scope relay.Scope) (unlock func(), err error) {
	for {
		s.mu.Lock()
		other := s.busy[scope]
		if other == nil {
			done := make(chan struct{})
			s.busy[scope] = done
			s.mu.Unlock()
			return func() {
				s.mu.Lock()
				defer s.mu.Unlock()
				delete(s.busy, scope)
				close(done)
			}, nil
		}
		s.mu.Unlock()
		select {
		case <-other:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// records returns the replica-set records of a scope, sorted by component and task.
func (s *Service) records(ctx context.Context, scope relay.Scope) ([]replica.SetRecord, error) {
	records, err := s.Store.RecordsOf(ctx, scope.Topology, scope.Owner)
	slices.SortFunc(records, func(a, b replica.SetRecord) int {
		return cmp.Or(strings.Compare(a.Def.Component, b.Def.Component), cmp.Compare(a.Def.Task, b.Def.Task))
	})
	return records, err
}

func (s *Service) list(ctx context.Context, scope relay.Scope, _ struct{}) (relay.Listing, error) {
	records, err := s.records(ctx, scope)
	l := relay.Listing{Scope: scope, Site: s.cfg.Site, Running: s.running(scope) != nil, States: []relay.State{}, Free: s.freeMemory()}
	for _, w := range records {
		c := w.Config
		_, info := s.Model.SupervisorAddr(string(c.Owner))
		state := relay.State{
			Definition: w.Def, Node: string(c.Owner), Ready: info != nil && c.Opened && !c.Doubted && w.Fetch == "", Left: w.Left, Load: c.Load,
			Replicated: c.Opened && len(slices.Concat(slices.Concat(c.Learners, c.Joining)...)) == 0,
		}
		state.Recovering = info != nil && !c.Opened && len(w.Missing) == 0
		for _, node := range w.Missing {
			state.Missing = append(state.Missing, cmp.Or(s.Model.HostOf(string(node)), string(node)))
		}
		state.Bolt = w.Bolt
		state.Routing = w.Routing
		if len(c.Copies) > 0 {
			state.Replicas = len(slices.MinFunc(c.Copies, func(a, b []replica.Peer) int { return len(a) - len(b) }))
		}
		l.States = append(l.States, state)
	}
	return l, err
}
