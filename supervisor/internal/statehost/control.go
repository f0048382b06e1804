// SPDX-License-Identifier: Apache-2.0

// This file exchanges replica-set records and reports with Nimbus.

package statehost

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/replica"
)

// maxAddrs limits the supervisors whose last address is remembered. The limit is a count and not an age, because a connection that has lasted
// for months needs its address again if it breaks while the cluster state is unreachable.
const maxAddrs = 4096

var _ peer.Control = (*control)(nil)

// control communicates with Nimbus through the cluster state. Commits depend on neither of the two.
type control struct {
	node     string
	cluster  Cluster
	sessions <-chan struct{}

	mu      sync.Mutex // guards the fields below
	addrs   map[replica.Peer]knownAddr
	lookups uint64 // counts the lookups that have succeeded
}

// knownAddr is the last known address of a supervisor, with the number of the lookup that found it.
type knownAddr struct {
	addr   string
	lookup uint64
}

func newControl(state Cluster, node string, sessions <-chan struct{}) *control {
	return &control{node: node, cluster: state, sessions: sessions, addrs: map[replica.Peer]knownAddr{}}
}

// Word reads the current replica-set record of a state.
func (c *control) Word(ctx context.Context, name stateapi.Name) (replica.SetRecord, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	w, err := c.cluster.StateWord(ctx, name)
	return w.SetRecord(), err
}

// Report asks Nimbus to change the replica-set record of a state.
func (c *control) Report(ctx context.Context, r replica.Report) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return c.cluster.ReportCopies(ctx, r)
}

// Addr returns the address at which another supervisor accepts replicas. While the cluster state is unreachable, it returns the
// last known one.
func (c *control) Addr(ctx context.Context, p replica.Peer) (string, error) {
	found, ok, err := c.cluster.StatePeer(ctx, string(p))
	c.mu.Lock()
	defer c.mu.Unlock()
	if old := c.addrs[p].addr; err != nil && old != "" {
		return old, nil
	}
	switch {
	case err != nil:
		return "", err
	case !ok:
		return "", fmt.Errorf("supervisor %s is not accepting replicas", p)
	}
	c.remember(p, found.Addr)
	return found.Addr, nil
}

// remember stores an address. Beyond maxAddrs, it drops the one that was looked up least recently. The caller holds mu.
func (c *control) remember(p replica.Peer, addr string) {
	c.lookups++
	c.addrs[p] = knownAddr{addr: addr, lookup: c.lookups}
	if len(c.addrs) > maxAddrs {
		byLookup := func(a, b replica.Peer) int { return cmp.Compare(c.addrs[a].lookup, c.addrs[b].lookup) }
		delete(c.addrs, slices.MinFunc(slices.Collect(maps.Keys(c.addrs)), byLookup))
	}
}

// withdraw removes the reports of an earlier process of this supervisor that Nimbus has not acted on.
func (c *control) withdraw(ctx context.Context) {
	retry(ctx, func(ctx context.Context) error { return c.cluster.WithdrawCopyReports(ctx, c.node) })
}

// follow passes on each replica-set record of which Nimbus notifies this supervisor, until ctx ends.
func (c *control) follow(ctx context.Context, take func(replica.SetRecord)) {
	retry(ctx, func(ctx context.Context) error { return c.cluster.WatchStateLetters(ctx, c.node, take) })
}

// register keeps this supervisor's entry as a replica host in the cluster state until ctx ends. It rewrites the entry when the
// disk fills up or has space again, when a survey is answered, and for each new session.
//
// Nimbus deletes notifications to supervisors that have no entry. So whenever the entry may have been missing, register
// first writes it and then calls reread, which reads the records themselves. In that order no change is missed.
func (c *control) register(ctx context.Context, me statestore.Host, full <-chan bool, answered <-chan uint64, reread func(context.Context) error) {
	defer func() {
		gone, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
		defer cancel()
		_ = c.cluster.RemoveStatePeer(gone, c.node) // otherwise it is removed when the session ends
	}()
	for missed := true; ; {
		retry(ctx, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			return c.cluster.SetStatePeer(ctx, c.node, me)
		})
		if missed {
			retry(ctx, reread)
		}
		missed = true
		select {
		case <-ctx.Done():
			return
		case me.Full = <-full:
		case me.Survey = <-answered:
			missed = false
		case <-c.sessions:
		}
	}
}

// retry calls do until it succeeds, ctx ends or the cluster state is closed.
func retry(ctx context.Context, do func(context.Context) error) {
	for {
		err := do(ctx)
		if err == nil || ctx.Err() != nil || errors.Is(err, cluster.ErrClosed) {
			return
		}
		if clock.Wait(ctx, minRetryPause) != nil {
			return
		}
	}
}
