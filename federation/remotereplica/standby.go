// SPDX-License-Identifier: Apache-2.0

// This file runs the store of a standby gateway, which keeps the mirrors of the active gateway's replicas (mirror.go).
//
// A mirror is an entry of the index with MirrorOf set, and replaces the previous one after its first round. A standby that is
// elected uses it only if the ledger names it as in sync (ledger.go). To any other active gateway than its source, it is offered
// like the standby's own replicas (handover.go).

package remotereplica

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

// StandBy opens the store for Mirrors and Offer, and runs it until ctx ends or the disk fails. It is called instead of Run, and
// only once.
func (d *Store) StandBy(ctx context.Context) error {
	if err := d.readIndex(); err != nil {
		return err
	}
	return d.withStore(ctx, func(ctx context.Context) error {
		if err := d.removeLeftovers(ctx); err != nil {
			return err
		}
		d.mu.Lock()
		d.open = true
		d.mu.Unlock()
		<-ctx.Done()
		return nil
	})
}

// Offer is HandOver for a store that stands by. It leaves out the mirrors that came from the active gateway's disk.
func (d *Store) Offer(ctx context.Context, active string, dial func() (net.Conn, error)) (kept int, _ error) {
	if !d.enter() {
		return 0, errNotRunning
	}
	defer d.users.Done()
	return d.offerAll(ctx, func(e *entry) bool { return e.MirrorOf != active }, dial)
}

// Mirrors returns the mirror.Store of a store that stands by.
func (d *Store) Mirrors() mirror.Store { return mirrorStore{d} }

type mirrorStore struct{ *Store }

func (e *entry) ref() mirror.Ref {
	return mirror.Ref{Kind: MirrorKind, Name: e.Hello.key().mirrorName(), ID: e.Continues}
}

// List implements mirror.Store.
func (d mirrorStore) List(source string) (refs []mirror.Ref) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.entries {
		if e.MirrorOf == source {
			refs = append(refs, e.ref())
		}
	}
	return refs
}

// Drop implements mirror.Store.
func (d mirrorStore) Drop(ctx context.Context, ref mirror.Ref) error {
	if !d.enter() {
		return errNotRunning
	}
	defer d.users.Done()
	var found *entry
	d.mu.Lock()
	for _, e := range d.entries {
		if e.MirrorOf != "" && e.ref() == ref {
			found = e
		}
	}
	d.mu.Unlock()
	if found == nil {
		return nil
	}
	return d.remove(ctx, found)
}

// Receive implements mirror.Store.
func (d mirrorStore) Receive(ctx context.Context, source string, ref mirror.Ref, conn net.Conn) error {
	if !d.enter() {
		return errNotRunning
	}
	defer d.users.Done()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	l := newFrameConn(conn)
	h, text, err := l.receive(frameTimeout)
	if err != nil {
		return err
	}
	e := new(entry)
	if h.Kind != kindOffer || json.Unmarshal(text, e) != nil || !validShards(e.Whole.Shards) || e.Hello.key().mirrorName() != ref.Name {
		return unexpectedFrame(h)
	}
	d.mu.Lock()
	own := d.entries[e.Hello.key()]
	d.mu.Unlock()
	if own != nil && own.MirrorOf != source {
		return errors.New("the standby has not handed over its own replica of that state yet")
	}
	e.MirrorOf = source
	e.Continues = ref.ID
	e.Whole.Owner = rand.Text()
	return d.storeMirror(ctx, l, e)
}

// storeMirror fills the namespace of a new entry, installs the entry after the first round, and applies all further rounds.
func (d mirrorStore) storeMirror(ctx context.Context, l frameConn, e *entry) (err error) {
	adopting, err := d.store.BeginAdoption(e.Whole)
	if err != nil {
		return err
	}
	defer adopting.Cancel()
	if err := l.send(frameHeader{Kind: kindSend}, nil); err != nil {
		return err
	}
	base, err := l.receiveBase(0, applyChecked(adopting)) // no time limit, because the sender may wait long for its turn
	if err != nil {
		return err
	}
	installed := false
	diskCtx := context.WithoutCancel(ctx)
	defer func() {
		if !installed {
			err = errors.Join(err, d.store.Evict(diskCtx, e.Whole.Name))
		}
	}()
	namespace, err := adopting.Mirror(ctx, base, nil)
	if err != nil {
		return err
	}
	for {
		_, changes, err := receiveRound(l, 0) // a replica without a primary has no rounds
		if err != nil {
			return err
		}
		if err := namespace.Apply(diskCtx, shard.Tail{Changes: changes}); err != nil {
			return err
		}
		if !installed {
			old, err := d.installMirror(e)
			if err != nil {
				return err
			}
			installed = true
			if err := d.store.Evict(diskCtx, old); err != nil {
				return err
			}
		}
		if err := l.send(frameHeader{Kind: kindDone}, nil); err != nil {
			return err
		}
	}
}

// installMirror puts an entry into the index, or changes nothing if that fails. It returns the namespace of the previous one.
func (d mirrorStore) installMirror(e *entry) (old stateapi.Name, _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	k := e.Hello.key()
	before := d.entries[k]
	d.entries[k] = e
	err := d.writeIndex()
	switch {
	case err != nil && before == nil:
		delete(d.entries, k)
	case err != nil:
		d.entries[k] = before
	case before != nil:
		old = before.Whole.Name
	}
	return old, err
}
