// SPDX-License-Identifier: Apache-2.0

// The calls to supervisors. Each has a goroutine that repeats the current request, so that a slow one delays nothing.

package rollout

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	callTimeout = 5 * time.Second
	// busyPause is the time between two calls while a supervisor is not ready, stopPause the same while old workers end, and idlePause
	// that of calls which only renew the lease.
	busyPause = 100 * time.Millisecond
	stopPause = 5 * time.Millisecond
	idlePause = time.Second
)

// Supervisor is a connection to a supervisor.
type Supervisor interface {
	Prepare(ctx context.Context, request update.Preparation) (update.Readiness, error)
	Close() error
}

type thriftSupervisor struct{ *rpc.Client }

func (s thriftSupervisor) Prepare(ctx context.Context, request update.Preparation) (update.Readiness, error) {
	return update.PrepareCall().Ask(ctx, storm.NewNimbusClient(s.Client), request)
}

// link is the exchange with one supervisor. Only the driver calls its methods.
type link struct {
	stop    context.CancelFunc
	changed chan struct{}

	// mu guards the remaining fields.
	mu      sync.Mutex
	request *update.Preparation
	last    answer
}

// answer is the outcome of the latest call for the current request.
type answer struct {
	update.Readiness
	// received is false until a call has succeeded, and after one has failed with err.
	received bool
	err      error
	// inherited is the number of failures in the supervisor's first answer.
	inherited int
}

// links holds a driver's links by supervisor id.
type links struct {
	byNode  map[string]*link
	running sync.WaitGroup
}

// tell makes these the requests that are repeated. Any other supervisor is told to discard what it has prepared.
func (d *driver) tell(ctx context.Context, requests map[string]*update.Preparation) {
	for node, l := range d.links.byNode {
		if requests[node] == nil {
			l.stop()
			delete(d.links.byNode, node)
		}
	}
	for node, request := range requests {
		if l := d.links.byNode[node]; l != nil {
			l.set(request)
			continue
		}
		own, stop := context.WithCancel(ctx)
		l := &link{stop: stop, changed: make(chan struct{}, 1), request: request}
		d.links.byNode[node] = l
		d.links.running.Go(func() { d.repeat(ctx, own.Done(), node, l) })
	}
}

// set replaces the request, unless it means the same.
func (l *link) set(request *update.Preparation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	same := l.request.Topology == request.Topology && l.request.Previous == request.Previous && len(l.request.Workers) == len(request.Workers)
	for port, a := range request.Workers {
		same = same && a.Equals(l.request.Workers[port])
	}
	if !same {
		l.request, l.last = request, answer{}
		select {
		case l.changed <- struct{}{}:
		default:
		}
	}
}

func (l *link) answer() answer {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last
}

// repeat calls a supervisor until stop is closed. It then withdraws the preparation, unless that is about to be used.
func (c *Controller) repeat(ctx context.Context, stop <-chan struct{}, node string, l *link) {
	var conn Supervisor
	defer func() {
		if conn != nil {
			_ = conn.Close() // all answers have been read
		}
	}()
	for inherited := math.MaxInt; ; {
		l.mu.Lock()
		request := l.request
		l.mu.Unlock()
		var got answer
		if conn == nil {
			conn, got.err = c.dial(ctx, node)
		}
		if got.err == nil {
			got.Readiness, got.err = conn.Prepare(ctx, *request)
		}
		if got.err != nil && conn != nil {
			_ = conn.Close() // it is broken
			conn = nil
		}
		if got.received = got.err == nil; got.received {
			inherited = min(inherited, got.Failures) // A supervisor that restarts counts from 0.
			got.inherited = inherited
		}
		l.mu.Lock()
		if l.request == request {
			l.last = got
		}
		l.mu.Unlock()
		pause := idlePause
		if got.Previous {
			pause = stopPause
		} else if got.Fetching || got.Warming || !got.received {
			pause = busyPause
		}
		select {
		case <-l.changed:
		case <-time.After(pause):
		case <-stop:
			if conn != nil && request.Previous == "" && c.Leader.Ready() && !c.Model.Has(request.Topology) {
				_, _ = conn.Prepare(ctx, update.Preparation{Topology: request.Topology}) // else it expires
			}
			return
		}
	}
}

func (c *Controller) dial(ctx context.Context, node string) (Supervisor, error) {
	addr, info := c.Model.SupervisorAddr(node)
	if info == nil {
		return nil, errors.New("it is not registered")
	}
	if c.cfg.Connect != nil {
		return c.cfg.Connect(addr), nil
	}
	conn, err := rpc.Dial(ctx, addr, c.cfg.Supervisors.Config(rpc.ClientConfig{ConnectTimeout: callTimeout, CallTimeout: callTimeout}))
	if err != nil {
		return nil, err
	}
	return thriftSupervisor{conn}, nil
}
