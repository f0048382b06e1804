// SPDX-License-Identifier: Apache-2.0

// This file answers the requests about keyed states that Nimbus has authorized. internal/state/relay describes the path.

package statehost

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
)

const (
	// transferIdle is how long a cut or an unfinished state of a load outlives the last sign of life of its client.
	transferIdle = time.Minute
	// maxTransfers limits the cuts and loads in progress on one machine.
	maxTransfers = 64
)

// operations registers what a supervisor answers.
func (h *Host) operations(m *relay.Mux) {
	h.inspectOperations(m)
	h.programOperations(m)
	relay.Keep().Handle(m, h.keep)
	relay.End().Handle(m, h.end)
	relay.Hold().Handle(m, h.hold)
	relay.Release().Handle(m, h.release)
	relay.ReadCut().HandleBody(m, h.readCut)
	relay.WriteLoad().HandleBody(m, h.writeLoad)
	relay.ListStaged().Handle(m, h.listStaged)
	relay.ReplicateStaged().Handle(m, h.replicateStaged)
	relay.DropStaged().Handle(m, h.dropStaged)
	relay.ExpiryRecord().Handle(m, h.expiryRecord)
}

// calls is the state of a Host's operations.
type calls struct {
	mux      relay.Mux
	register sync.Once // fills mux at the first request
	// using is held for reading during a request, and for writing when the state server stops, because its memory is then unmapped.
	using sync.RWMutex

	mu        sync.Mutex      // guards the fields below
	key       []byte          // with which Nimbus signs; nil while no state server runs
	serving   context.Context //nolint:containedctx // ends when the state server stops
	transfers map[transferID]*transfer
}

type transferID struct {
	scope relay.Scope
	id    string
}

// transfer is this machine's part of a cut or of a load, or a run of a program.
type transfer struct {
	used    time.Time // guarded by calls.mu
	release func() bool
	readers map[relay.Task]*cutReader // not changed after the transfer is added
	program *program                  // likewise

	mu      sync.Mutex // guards the fields below
	writers map[relay.Task]*loadWriter
	closed  bool
}

// Call answers a request that Nimbus has signed. It implements relay.Caller.
func (h *Host) Call(ctx context.Context, r *relay.Request) (answer *relay.Answer, err error) {
	c := &h.calls
	rpc.Aside(ctx, func() { // Nimbus limits the number of its requests.
		c.using.RLock()
		defer c.using.RUnlock()
		c.mu.Lock()
		key, serving := c.key, c.serving
		c.mu.Unlock()
		switch {
		case key == nil:
			err = relay.Errorf(extension.Unavailable, "its state server is disabled or not running")
		case !r.Signed(key):
			err = relay.Errorf(extension.Denied, "requests about keyed state must come through the leading Nimbus")
		default:
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			defer context.AfterFunc(serving, cancel)()
			c.register.Do(func() { h.operations(&c.mux) })
			answer, err = c.mux.Call(ctx, r)
		}
	})
	if errors.Is(err, stateapi.ErrNotReady) {
		err = extension.WithCode(extension.Unavailable, err)
	}
	return answer, err
}

// acceptCalls admits the requests that are signed with key, until ctx ends. The returned function waits for those in progress, and ends
// all transfers.
func (h *Host) acceptCalls(ctx context.Context, key []byte) (stop func()) {
	c := &h.calls
	c.mu.Lock()
	defer c.mu.Unlock()
	c.key, c.serving = key, ctx
	return func() {
		c.mu.Lock()
		c.key = nil
		c.mu.Unlock()
		c.using.Lock()
		defer c.using.Unlock()
		c.drop(func(transferID, *transfer) bool { return true })
	}
}

// readyStore returns the store, or an error while it is not ready.
func (h *Host) readyStore() (*shard.Store, error) {
	if store := h.Store(); store != nil {
		return store, nil
	}
	return nil, relay.Errorf(extension.Unavailable, "its state server is not ready")
}

// add registers a transfer, unless there is one with that id already, and returns the registered one.
func (c *calls) add(id transferID, t *transfer) (*transfer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.transfers == nil {
		c.transfers = map[transferID]*transfer{}
	}
	if c.transfers[id] == nil {
		if len(c.transfers) >= maxTransfers {
			return nil, relay.Errorf(extension.Conflict, "%d exports and imports are in progress on it; try again in a minute", maxTransfers)
		}
		c.transfers[id] = t
	}
	c.transfers[id].used = time.Now()
	return c.transfers[id], nil
}

// find returns a transfer, and counts that as a sign of life.
func (c *calls) find(id transferID) (*transfer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.transfers[id]
	if t == nil {
		return nil, relay.Errorf(extension.Conflict, "it has restarted, or has not heard from this command for %v", transferIdle)
	}
	t.used = time.Now()
	return t, nil
}

// drop ends the transfers for which unwanted returns true.
func (c *calls) drop(unwanted func(transferID, *transfer) bool) {
	var dropped []*transfer
	c.mu.Lock()
	for id, t := range c.transfers {
		if unwanted(id, t) {
			dropped = append(dropped, t)
			delete(c.transfers, id)
		}
	}
	c.mu.Unlock()
	for _, t := range dropped {
		t.close()
	}
}

func (t *transfer) close() {
	if t.release != nil {
		t.release()
	}
	if t.program != nil {
		t.program.kill()
		t.program.wait()
	}
	for _, r := range t.readers {
		r.cut.Close()
	}
	t.mu.Lock()
	writers := t.writers
	t.writers, t.closed = nil, true
	t.mu.Unlock()
	for _, w := range writers {
		w.cancel()
	}
}

func (h *Host) keep(ctx context.Context, scope relay.Scope, id string) (none struct{}, _ error) {
	_, _ = h.calls.find(transferID{scope, id}) // a load may have nothing in progress here
	_, err := h.listStaged(ctx, scope, id)
	return none, err
}

func (h *Host) end(_ context.Context, scope relay.Scope, id string) (none struct{}, _ error) {
	h.calls.drop(func(other transferID, _ *transfer) bool { return other == transferID{scope, id} })
	return none, nil
}
