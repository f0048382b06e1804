// SPDX-License-Identifier: Apache-2.0

// This file models a supervisor's answers to Nimbus.

package rolloutsim

import (
	"context"
	"errors"
	"maps"
	"net"
	"time"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
)

// connection leads to a machine.
type connection struct {
	w   *world
	m   *machine
	mux relay.Mux
}

func (w *world) connect(addr string) *connection {
	host, _, _ := net.SplitHostPort(addr) // the model has made it
	c := &connection{w: w, m: w.machines[host]}
	nothing := func(context.Context, relay.Scope, string) (struct{}, error) { return struct{}{}, nil }
	relay.Keep().Handle(&c.mux, nothing)
	relay.End().Handle(&c.mux, nothing)
	relay.Release().Handle(&c.mux, nothing)
	relay.Hold().Handle(&c.mux, c.hold)
	relay.ReadCut().Handle(&c.mux, c.readCut)
	relay.ExpiryRecord().Handle(&c.mux, func(context.Context, relay.Scope, relay.Task) ([]byte, error) { return nil, nil })
	relay.WriteLoad().Handle(&c.mux, c.writeLoad)
	relay.ListStaged().Handle(&c.mux, c.listStaged)
	relay.ReplicateStaged().Handle(&c.mux, c.replicateStaged)
	relay.DropStaged().Handle(&c.mux, c.dropStaged)
	return c
}

// exchange runs do on the machine with mu held, between the delays of a request and its answer. The fault may strike before or after it.
func (c *connection) exchange(ctx context.Context, step string, do func() error) (err error) {
	for _, answer := range []bool{false, true} {
		var delay time.Duration
		c.w.locked(func() { delay = time.Duration(1+c.w.rng.IntN(40)) * time.Millisecond })
		if err := clock.Wait(ctx, delay); err != nil {
			return err
		}
		var up, silent bool
		c.w.locked(func() {
			c.w.reach(step, c.m)
			up = c.m.up()
			silent = c.m.silent
			if up && !answer {
				err = do()
			}
		})
		if silent {
			return errors.Join(clock.Wait(ctx, time.Hour), errors.New("time-out"))
		}
		if !up {
			return errors.New("the connection is broken")
		}
	}
	return err
}

func (c *connection) Call(ctx context.Context, r *relay.Request) (answer *relay.Answer, _ error) {
	err := c.exchange(ctx, r.Op, func() (err error) {
		answer, err = c.mux.Call(ctx, r)
		return err
	})
	return answer, err
}

func (c *connection) Prepare(ctx context.Context, request update.Preparation) (r update.Readiness, _ error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	step := "a supervisor prepares"
	if request.Previous != "" {
		step = "the old workers end"
	}
	err := c.exchange(ctx, step, func() error {
		busy := c.w.rng.IntN(2) == 0
		r = update.Readiness{Fetching: busy && request.Previous == "", Previous: busy && request.Previous != ""}
		return nil
	})
	return r, err
}

func (*connection) Close() error { return nil }

func (c *connection) hold(_ context.Context, scope relay.Scope, q relay.HoldRequest) (held []relay.CutState, _ error) {
	for _, task := range q.Tasks {
		r := c.w.store.records[scope.Name(task.Component, task.Index)].Word
		own, ok := c.m.data[piece{r.Def.Name, whole, ""}]
		if !ok || own.begun != r.Config.Begun || string(r.Config.Owner) != c.m.id {
			return nil, relay.Errorf(extension.Unavailable, "the state is not open here")
		}
		if own.commit != c.w.acked {
			c.w.fail("a cut of %v has commit %d of %d", r.Def.Name, own.commit, c.w.acked)
		}
		held = append(held, relay.CutState{
			Definition: own.def, Committed: &own.commit, Commit: uint64(own.commit), Bytes: stateBytes,
		})
	}
	c.m.transfers[q.ID] = true
	return held, nil
}

func (c *connection) readCut(_ context.Context, _ relay.Scope, q relay.ReadRequest) (ended bool, _ error) {
	if !c.m.transfers[q.ID] {
		return false, relay.Errorf(extension.Conflict, "it has restarted")
	}
	return true, nil
}

func (c *connection) writeLoad(_ context.Context, _ relay.Scope, q relay.WriteRequest) (none struct{}, _ error) {
	c.m.data[piece{q.Def.Name, whole, q.ID}] = content{def: q.Def, commit: *q.Close.Committed}
	return none, nil
}

func (c *connection) listStaged(_ context.Context, _ relay.Scope, id string) (defs []stateapi.Definition, _ error) {
	for p, data := range c.m.data {
		if p.load == id && p.shard == whole {
			defs = append(defs, data.def)
		}
	}
	return defs, nil
}

func (c *connection) replicateStaged(_ context.Context, _ relay.Scope, q relay.ReplicateRequest) (none struct{}, _ error) {
	own, ok := c.m.data[piece{q.Def.Name, whole, q.ID}]
	for shard, hosts := range q.Replicas {
		for _, p := range hosts {
			host := c.w.machines[string(p)]
			if !ok || !host.up() {
				return none, errors.New("the state or a host is gone")
			}
			if !c.w.forgets {
				host.data[piece{q.Def.Name, shard, q.ID}] = own
			}
		}
	}
	return none, nil
}

func (c *connection) dropStaged(context.Context, relay.Scope, struct{}) (none struct{}, _ error) {
	maps.DeleteFunc(c.m.data, func(p piece, _ content) bool {
		_, committed := c.w.store.loads[p.load]
		return p.load != "" && !committed && c.w.store.records[p.state].Config.Load != p.load
	})
	return none, nil
}
