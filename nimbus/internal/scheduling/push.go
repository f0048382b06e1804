// SPDX-License-Identifier: Apache-2.0

// Pushing assignments to supervisors. A lost push does no harm, because supervisors also poll.

package scheduling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/control/assignfence"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	pushers     = 32 // pushes that run at once
	pushTries   = 3  // attempts for one supervisor, which then has to poll
	pushPause   = 200 * time.Millisecond
	pushTimeout = 5 * time.Second // Storm's supervisor socket timeout
)

// pushTarget holds a supervisor's address, the settings of the connection to it and its assignments.
type pushTarget struct {
	addr        string
	conn        rpc.ClientConfig
	term        int64 // of the leadership in which the assignments were read
	leads       func() bool
	assignments *storm.SupervisorAssignments
}

// pusher sends each supervisor its latest assignments.
type pusher struct {
	// target finds a supervisor; ok is false when it cannot be reached or is gone.
	target func(node string) (to pushTarget, ok bool)
	log    *zap.Logger

	mu sync.Mutex
	// pending holds the supervisors that need a push. It is guarded by mu.
	pending map[string]bool
	wake    chan struct{}
}

func newPusher(log *zap.Logger, target func(string) (pushTarget, bool)) *pusher {
	return &pusher{target: target, log: log, pending: map[string]bool{}, wake: make(chan struct{}, 1)}
}

// enqueue schedules a push to these supervisors. The assignments are read when they are sent, so pending pushes merge.
func (p *pusher) enqueue(nodes map[string]bool) {
	if len(nodes) == 0 {
		return
	}
	p.mu.Lock()
	maps.Copy(p.pending, nodes)
	p.mu.Unlock()
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// run sends until ctx ends.
func (p *pusher) run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	places := make(chan struct{}, pushers)
	busy := map[string]chan struct{}{}
	for {
		select {
		case <-ctx.Done():
			return group.Wait()
		case <-p.wake:
		}
		p.mu.Lock()
		nodes := slices.Collect(maps.Keys(p.pending))
		clear(p.pending)
		p.mu.Unlock()
		for _, node := range nodes {
			after, done := busy[node], make(chan struct{})
			busy[node] = done
			group.Go(func() error {
				defer close(done)
				if after != nil {
					<-after // Pushes to one supervisor are serialized, or an old one could arrive last.
				}
				select {
				case places <- struct{}{}:
					defer func() { <-places }()
					p.push(ctx, node)
				case <-ctx.Done():
				}
				return nil
			})
		}
		for node, done := range busy {
			select {
			case <-done:
				delete(busy, node)
			default:
			}
		}
	}
}

// push sends one supervisor its assignments, and retries a few times unless they are too large.
func (p *pusher) push(ctx context.Context, node string) {
	for try := range pushTries {
		to, ok := p.target(node)
		if !ok {
			return
		}
		err := send(ctx, to)
		if err == nil || ctx.Err() != nil {
			return
		}
		if _, large := errors.AsType[*rpc.FrameSizeError](err); large {
			p.log.Warn("assignments are too large to be pushed, the supervisor must ask for them", zap.String("node", node), zap.Error(err))
			return
		}
		p.log.Warn("assignments not delivered", zap.String("node", node), zap.String("address", to.addr), zap.Int("try", try+1), zap.Error(err))
		if clock.Wait(ctx, pushPause) != nil {
			return
		}
	}
}

func send(ctx context.Context, to pushTarget) error {
	client, err := rpc.Dial(ctx, to.addr, to.conn)
	if err != nil {
		return err
	}
	defer func() { _ = client.Close() }() // the outcome is already known
	if !to.leads() {                      // Storm's supervisor does not check the term, so this comes as late as possible.
		return nil
	}
	if err := assignfence.Send(ctx, client, to.term, to.assignments); err != nil {
		return fmt.Errorf("send assignments: %w", err)
	}
	return nil
}

// findTarget builds the push for a supervisor. It contains the topologies of all supervisors on that host, and the receiver picks
// out its own.
func (sl *Loop) findTarget(node string) (pushTarget, bool) {
	term := sl.Model.Term()
	addr, info := sl.Model.SupervisorAddr(node)
	if info == nil || !sl.Leader.Ready() {
		return pushTarget{}, false
	}
	set := map[string]*storm.Assignment{}
	for _, p := range sl.Model.PublishedOnHost(info.Hostname) {
		set[p.ID] = p.Assignment
	}
	maxFrame := min(cluster.MaxFrame(info, rpc.DefaultMaxFrame), rpc.LargeFrame)
	return pushTarget{
		addr:        addr,
		term:        term,
		leads:       sl.Leader.Ready,
		conn:        sl.cfg.Supervisors.Config(rpc.ClientConfig{ConnectTimeout: pushTimeout, CallTimeout: pushTimeout, MaxFrame: maxFrame}),
		assignments: &storm.SupervisorAssignments{StormAssignment: set},
	}, true
}

// PushAll sends their assignments to all supervisors that run something.
func (sl *Loop) PushAll() { sl.pusher.enqueue(nodesOf(sl.Model.All())) }

// nodesOf returns the supervisors that have assignments.
func nodesOf(topologies []*model.Topology) map[string]bool {
	nodes := map[string]bool{}
	for node := range model.UsedPorts(topologies) {
		nodes[node] = true
	}
	return nodes
}
