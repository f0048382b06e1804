// SPDX-License-Identifier: Apache-2.0

// This file decides when a state of a multi-site topology may be opened and changed. The store calls these methods through
// shard.Replicator.
//
// The invariant is that a state is changed only in the site where its task runs, only after the keys of the current placement
// epoch have arrived, and only together with the remote replicas that the placement requires.
//
// The order of two reads keeps a slide from missing a state. A primary reads the placement after the replica-set record names
// it and shows the arrival. The gateway's store reads the records after it has seen a placement. So if the store does not find
// a state or its arrival, the primary is certain to see that placement, or a later one, before it changes the state.
//
// Admission is kept only in memory. After a crash, the state is opened and checked again. An admitted state remains usable
// while the cluster state is unreachable, because the fence of a slide is in the target's store and does not depend on this
// site (receive.go).

package remotereplica

import (
	"context"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

// Ready returns when a state may be opened, which for a multi-site topology also requires that its task runs in this site and
// that its keys have arrived; see shard.Replicator.
func (c *Replicator) Ready(ctx context.Context, def stateapi.Definition) (stateapi.Definition, error) {
	if err := c.checkEncoder(ctx, def); err != nil {
		return def, err
	}
	def, err := c.Copies.Ready(ctx, def)
	if err != nil || isFiller(ctx) {
		return def, err
	}
	// The loop always reads the placement once more after it has seen the arrival in the replica-set record. The top of this file
	// explains why.
	for arrived, filled := "", false; ; {
		err := c.refresh(ctx, clusterTimeout)
		c.mu.Lock()
		p, multiSite := c.placementOf(def)
		// A single-site or already admitted state stays usable while the cluster state is unreachable.
		known := c.records != nil && (!multiSite || c.states[def.Name] != nil)
		stamp := p.Stamp(p.hello.Task)
		admitted := multiSite && p.here && (err == nil && filled && stamp == arrived || err != nil && known)
		if admitted {
			c.admit(def, p)
		}
		c.mu.Unlock()
		switch {
		case err != nil && !known:
			return def, fmt.Errorf("read the placement of multi-site topologies: %w: %w", stateapi.ErrNotReady, err)
		case !multiSite || admitted:
			return def, nil
		case !p.here:
			return def, errTaskLeft
		}
		if err := c.awaitArrival(ctx, def, p); err != nil {
			return def, err
		}
		arrived, filled = stamp, true
	}
}

var errTaskLeft = fmt.Errorf("the task runs in another site: %w", stateapi.ErrFenced)

// admit allows changes to a state, and starts its senders. The caller holds mu.
func (c *Replicator) admit(def stateapi.Definition, p statePlacement) {
	st := c.states[def.Name]
	if st != nil && st.def != def { // the state was removed and created again
		st.senders.reconcile(nil, senderSource{}, nil)
		st = nil
	}
	if st == nil {
		st = &admittedState{def: def, hello: p.hello}
		c.states[def.Name] = st
		c.updateSenders(st)
	}
	for _, s := range st.senders {
		s.requireSync()
	}
}

// allowed returns the senders of a state, or an error if the state may not be changed.
func (c *Replicator) allowed(def stateapi.Definition) (senders, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if st := c.states[def.Name]; st != nil {
		return st.senders, nil
	}
	switch p, multiSite := c.placementOf(def); {
	case !multiSite:
		return nil, nil
	case !p.here:
		return nil, errTaskLeft
	}
	return nil, fmt.Errorf("the placement of the state's task has changed; open the state again: %w", stateapi.ErrNotReady)
}

// Begin refuses a change to a state whose task has left the site; see shard.Replicator.
func (c *Replicator) Begin(ctx context.Context, def stateapi.Definition, kind shard.Kind, txid int64, batch []byte) ([]byte, error) {
	if _, err := c.allowed(def); err != nil && !isFiller(ctx) {
		return nil, err
	}
	return c.Copies.Begin(ctx, def, kind, txid, batch)
}

// Spread returns when a change is on the replicas in this site, and on the remote replicas that commits wait for; see
// shard.Replicator.
func (c *Replicator) Spread(ctx context.Context, def stateapi.Definition) error {
	if err := c.Copies.Spread(ctx, def); err != nil || isFiller(ctx) {
		return err
	}
	// A sender that is stopped releases its waiters, even if it was stopped because the task has left. So the state is checked
	// again after each wait, until the set of senders has not changed.
	for awaited := senders(nil); ; {
		now, err := c.allowed(def)
		if err != nil || slices.Equal(now, awaited) {
			return err
		}
		for _, s := range now {
			if err := c.waits.during(def.Name, s.site, func() error { return s.await(ctx) }); err != nil {
				return err
			}
		}
		awaited = now
	}
}
