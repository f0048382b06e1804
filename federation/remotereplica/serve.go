// SPDX-License-Identifier: Apache-2.0

// This file serves the supervisors of the store's own site. It proxies their streams to other sites, and sends them the states
// of tasks that have moved here.

package remotereplica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

// maxUnauthenticated limits the connections that have not yet proved that they can read the cluster state.
const maxUnauthenticated = 256

func (d *Store) serve(ctx context.Context, ln net.Listener) {
	accept.Serve(ctx, ln, maxUnauthenticated, func(raw net.Conn, known func()) {
		key := d.proof.Load()
		if key == nil || raw.SetDeadline(time.Now().Add(callTimeout)) != nil {
			return
		}
		conn, err := d.cfg.TLS.Greet(raw, *key, false)
		if err != nil {
			return // the supervisor logs the error
		}
		known()
		l := newFrameConn(conn)
		h, _, err := l.receive(callTimeout)
		switch {
		case err != nil:
		case h.Hello.Site == "":
			err = d.serveArrival(ctx, l, h.Hello)
		case h.Hello.Site == d.cfg.Site && h.Hello.Restore != (Origin{}):
			// The replica is in this store, because its topology ended before the task could run here.
			err = d.serveRestore(ctx, d.cfg.Site, h.Hello, conn, func() error { return l.send(frameHeader{Kind: kindDone}, nil) })
		default:
			err = d.proxy(ctx, l, h.Hello)
		}
		if l.sendError(err) != nil {
			d.log.Debug("refused a supervisor's request", zap.Error(err)) // the supervisor logs the error itself
		}
	})
}

// proxy connects a supervisor to the Store of another site, and copies bytes in both directions until either end closes.
func (d *Store) proxy(ctx context.Context, l frameConn, hello Hello) error {
	far, err := d.cfg.Open(ctx, hello.Site, hello)
	if err != nil {
		return err
	}
	var copying sync.WaitGroup
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // both ends notice the closed connection
		_, _ = l.Close(), far.Close()
	}
	if errors.Join(l.send(frameHeader{Kind: kindDone}, nil), l.SetDeadline(time.Time{})) != nil {
		return far.Close()
	}
	copying.Go(func() { pipe(far, l.Conn) })
	pipe(l.Conn, far)
	copying.Wait()
	return nil
}

// serveArrival sends a supervisor the replica from which the state of a task that has moved here starts, or answers a probe for
// it. A state without a replica starts empty, unless the placement says that it must have one.
func (d *Store) serveArrival(ctx context.Context, l frameConn, hello Hello) error {
	records, k := d.cfg.Spans(), hello.key()
	came := d.roleOf(records, k).Plan.Placement.Came[k.Task]
	k.Tenure = came.Of // the replica is from the previous placement epoch
	if came.Version != hello.Tenure || !d.roleOf(records, k).arrives {
		return errors.New("the gateway does not have the placement that moves the task to this site yet")
	}
	if err := d.seal(ctx, k); err != nil {
		return err
	}
	e := d.entryOf(k)
	switch {
	case hello.Shards == 0:
		answer := frameHeader{Kind: kindHello, Hello: Hello{Shards: e.Whole.Shards, Encoder: e.Whole.Encoder}, Taken: e.Taken}
		return errors.Join(l.queue(frameHeader{Kind: kindDone}, nil), l.send(answer, nil))
	case e.complete() && e.Whole.Encoder != hello.Encoder:
		return fmt.Errorf("the encoder is %q and was %q: %w", hello.Encoder, e.Whole.Encoder, stateapi.ErrEncoder)
	case !e.complete() && !e.Taken && slices.Contains(came.States, k.State):
		// A state that has already arrived is requested again only after "gust state rm", and then starts empty.
		return fmt.Errorf("the replica of the state is missing from %s on the gateway", d.cfg.Dir)
	}
	if err := l.send(frameHeader{Kind: kindDone}, nil); err != nil {
		return err
	}
	if !e.complete() {
		return l.send(frameHeader{Kind: kindBase}, nil)
	}
	_, err := l.sendBase(ctx, d.store, e.Whole.Name, shard.Finish{})
	return err
}

// seal prepares the replicas of all states of a task for being read. It ends their streams, and then brings them to the same
// checkpoint. If the task has moved here, the placement admits no new stream for them. Sealing is not stored, and is repeated
// after a restart. It fails with errElsewhere while one of the replicas lies on another gateway.
func (d *Store) seal(ctx context.Context, k replicaKey) error {
	d.sealMu.Lock()
	defer d.sealMu.Unlock()
	var all []*entry
	var streams []*stream
	d.mu.Lock()
	for other, e := range d.entries {
		if k.sameTask(other) && e.isElsewhere() {
			err := fmt.Errorf("%w, on %s; start that gateway, or see gust site forget --help", errElsewhere, e.Elsewhere.Host)
			d.mu.Unlock()
			return err
		}
		if k.sameTask(other) && !e.sealed {
			all = append(all, e)
			if e.stream != nil {
				streams = append(streams, e.stream)
			}
		}
	}
	d.mu.Unlock()
	for _, s := range streams {
		s.cancel()
		<-s.done
	}
	var replicas []stateapi.Definition
	d.mu.Lock()
	for _, e := range all {
		if e.complete() {
			replicas = append(replicas, e.Whole)
		}
		if e.parked != nil && e.parked.complete { // finishCheckpoint may change what its sender would continue
			e.parked = nil
		}
	}
	d.mu.Unlock()
	err := d.finishCheckpoint(ctx, replicas)
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range all {
		e.sealed = err == nil
	}
	return err
}

// finishCheckpoint commits a prepared transaction in each state of a task if another of its states has committed it. A windowed
// bolt has three states, and its site may have been lost between their commits.
func (d *Store) finishCheckpoint(ctx context.Context, states []stateapi.Definition) error {
	var bases []shard.Finish
	for _, def := range states {
		feed, base, _, err := d.store.Feed(def.Name, "")
		if err != nil {
			return err
		}
		feed.Close()
		bases = append(bases, base)
	}
	for i, base := range bases {
		committedIt := func(b shard.Finish) bool { return b.HasCommitted && !b.Prepared && b.CommittedTx == base.TxID }
		if !base.Prepared || !slices.ContainsFunc(bases, committedIt) {
			continue
		}
		opened, err := d.store.OpenAs(ctx, states[i], 0, shard.AnyValues)
		if err == nil {
			_, err = d.store.Commit(ctx, opened.Session, base.TxID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
