// SPDX-License-Identifier: Apache-2.0

// This file mirrors the complete replicas to the site's standby gateways. standby.go is the other end.
//
// A mirror's stream is the entry, the keys and then rounds of changes, as between sites (send.go). Its id is the Owner of the
// replica's namespace, so a replica that the primary has sent again is another item.

package remotereplica

import (
	"context"
	"encoding/json"
	"fmt"
	"net"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
)

// MirrorKind names replicas between a site's gateways.
const MirrorKind = "replica"

// mirrored is a replica that is being mirrored.
type mirrored struct {
	store     *Store
	key       replicaKey
	namespace stateapi.Name
	item      *mirror.Item
}

func (k replicaKey) mirrorName() string {
	return fmt.Sprintf("%s/%d/%s/%s", k.Topology, k.Task, k.Tenure, k.State)
}

// syncMirrors mirrors exactly the complete replicas, for as long as the store is open. The caller holds mu.
func (d *Store) syncMirrors() {
	if d.cfg.Mirrors == nil {
		return
	}
	for k, m := range d.mirrors {
		if e := d.entries[k]; !d.open || e == nil || !e.complete() || e.Whole.Name != m.namespace {
			m.item.Close()
			delete(d.mirrors, k)
		}
	}
	for k, e := range d.entries {
		if !d.open || !e.complete() || d.mirrors[k] != nil {
			continue
		}
		m := &mirrored{store: d, key: k, namespace: e.Whole.Name}
		m.item = d.cfg.Mirrors.Add(mirror.Ref{Kind: MirrorKind, Name: k.mirrorName(), ID: e.Whole.Owner}, m, d.recordMirrors)
		d.mirrors[k] = m
	}
}

// recordMirrors returns when the ledger names the standbys that are in sync.
func (d *Store) recordMirrors(ctx context.Context) error {
	d.mu.Lock()
	open := d.open
	d.version++
	d.mu.Unlock()
	if !open {
		return errNotRunning
	}
	return d.writeLedger(ctx)
}

// awaitMirrors returns when the standbys have all changes of a replica.
func (d *Store) awaitMirrors(ctx context.Context, k replicaKey) error {
	if d.cfg.Mirrors == nil {
		return nil
	}
	d.mu.Lock()
	m := d.mirrors[k]
	d.mu.Unlock()
	if m == nil {
		return errNotRunning
	}
	return m.item.Await(ctx)
}

// Serving reports whether the store has opened its replicas. d may be nil.
func (d *Store) Serving() bool {
	if !d.enter() {
		return false
	}
	d.users.Done()
	return true
}

// Gone reports whether the site certainly no longer needs the replica with that mirror.Ref.Name. d may be nil.
func (d *Store) Gone(name string) bool {
	if d == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for k, e := range d.entries {
		if !e.Taken && k.mirrorName() == name {
			return false
		}
	}
	return d.open && d.version == d.recorded
}

// Open implements mirror.Source.
func (m *mirrored) Open(ctx context.Context, conn net.Conn, disk string) (mirror.Feed, error) {
	if !m.store.enter() {
		return nil, errNotRunning
	}
	f := &mirrorFeed{store: m.store, conn: newFrameConn(conn)}
	if err := m.sendKeys(ctx, f, disk); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func (m *mirrored) sendKeys(ctx context.Context, f *mirrorFeed, disk string) error {
	d := m.store
	e := d.entryOf(m.key)
	if e.Whole.Name != m.namespace {
		return mirror.ErrClosed
	}
	e.MirrorHost = d.cfg.Ledger.Self().Host
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}
	if err := f.conn.send(frameHeader{Kind: kindOffer}, text); err != nil {
		return err
	}
	if _, _, err := f.conn.receive(frameTimeout); err != nil {
		return err
	}
	select {
	case d.mirrorTurn <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-d.mirrorTurn }()
	var base shard.Finish
	if f.feed, base, _, err = d.store.Feed(m.namespace, "standby "+disk); err != nil {
		return err
	}
	_, err = f.conn.sendBase(ctx, d.store, m.namespace, base)
	return err
}

// mirrorFeed is the mirror.Feed of a replica. It counts as one of the Store's users.
type mirrorFeed struct {
	store *Store
	conn  frameConn
	feed  *shard.Feed
}

// Round implements mirror.Feed.
func (f *mirrorFeed) Round(ctx context.Context) error {
	tail, err := f.feed.Take(ctx, false)
	if err != nil {
		return err
	}
	_, err = f.conn.sendRound(tail.Changes, frameHeader{Kind: kindSync})
	return err
}

// Close implements mirror.Feed.
func (f *mirrorFeed) Close() {
	if f.feed != nil {
		f.feed.Close()
	}
	f.store.users.Done()
}
