// SPDX-License-Identifier: Apache-2.0

// Passing requests to supervisors.

package states

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
)

const (
	// keyAge is how long the replication key is used before it is read again.
	keyAge = 5 * time.Second
	// relayTimeout limits a relayed request, which may include writing a large state to disk.
	relayTimeout = time.Hour
	// registrationPoll is how often such a request checks that its supervisor is still registered.
	registrationPoll = time.Second
	// ownTimeout limits a request that Nimbus makes of several supervisors.
	ownTimeout = 20 * time.Second
)

// Call sends a request to a supervisor on Nimbus's own behalf. It implements relay.Caller.
func (s *Service) Call(ctx context.Context, r *relay.Request) (*relay.Answer, error) {
	r.Internal = true
	return s.relay(ctx, r)
}

// relay signs an authorized request and sends it to its supervisor.
func (s *Service) relay(ctx context.Context, r *relay.Request) (*relay.Answer, error) {
	addr, info := s.Model.SupervisorAddr(r.Node)
	if info == nil {
		return nil, relay.Errorf(extension.Unavailable, "supervisor %.100s is not running", r.Node)
	}
	key, err := s.signingKey(ctx)
	if err != nil {
		return nil, err
	}
	r.Sign(key)
	watched, stop := s.whileRegistered(ctx, r.Node)
	defer stop()
	answer, err := s.client(addr).Call(watched, r)
	if err != nil && errors.Is(context.Cause(watched), errSupervisorLost) {
		err = errSupervisorLost
	}
	if err != nil {
		return nil, relay.Errorf(cmp.Or(extension.CodeOf(err), extension.Unavailable), "the supervisor on %s: %w", info.Hostname, err)
	}
	return answer, nil
}

var errSupervisorLost = errors.New("it has stopped answering, and its registration has expired")

// whileRegistered returns a context that ends with a supervisor's registration. A machine that has lost power closes no connection, so a
// request to it would otherwise last until relayTimeout.
func (s *Service) whileRegistered(ctx context.Context, node string) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for clock.Wait(ctx, registrationPoll) == nil {
			if _, info := s.Model.SupervisorAddr(node); info == nil {
				cancel(errSupervisorLost)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		watching.Wait()
	}
}

func (s *Service) signingKey(ctx context.Context) ([]byte, error) {
	s.mu.Lock()
	key, read := s.key, s.keyRead
	s.mu.Unlock()
	if key != nil && time.Since(read) < keyAge {
		return key, nil
	}
	key, err := s.Store.Key(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the replication key: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.key, s.keyRead = key, time.Now()
	return key, nil
}

func (s *Service) client(addr string) relay.Caller {
	if s.cfg.Connect != nil {
		return s.cfg.Connect(addr)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.clients[addr] == nil {
		if len(s.clients) >= maxClients {
			clear(s.clients) // Calls in progress go on, and each client's timer closes its idle connections.
		}
		cfg := s.cfg.Supervisors.Config(rpc.ClientConfig{CallTimeout: relayTimeout})
		s.clients[addr] = relay.NewClient(func(ctx context.Context) (relay.Conn, error) { return rpc.Dial(ctx, addr, cfg) })
	}
	return s.clients[addr]
}

// onEach calls do for all nodes at once, and joins the errors.
func onEach(ctx context.Context, nodes []string, do func(ctx context.Context, i int, node string) error) error {
	ctx, cancel := context.WithTimeout(ctx, ownTimeout)
	defer cancel()
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, node := range nodes {
		all.Go(func() { errs[i] = do(ctx, i, node) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// callEach asks all nodes for an operation on the cut or load with an id.
func (s *Service) callEach(ctx context.Context, op relay.Op[string, struct{}], scope relay.Scope, nodes []string, id string) error {
	return onEach(ctx, nodes, func(ctx context.Context, _ int, node string) error {
		_, err := op.Ask(ctx, s, scope, node, id)
		return err
	})
}
