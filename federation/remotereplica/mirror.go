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
func (st *Store) syncMirrors() {
	if st.cfg.Mirrors == nil {
		return
	}
	for k, m := range st.mirrors {
		if e := st.entries[k]; !st.open || e == nil || !e.complete() || e.Whole.Name != m.namespace {
			m.item.Close()
			delete(st.mirrors, k)
		}
	}
	for k, e := range st.entries {
		if !st.open || !e.complete() || st.mirrors[k] != nil {
			continue
		}
		m := &mirrored{store: st, key: k, namespace: e.Whole.Name}
		m.item = st.cfg.Mirrors.Add(mirror.Ref{Kind: MirrorKind, Name: k.mirrorName(), ID: e.Whole.Owner}, m, st.recordMirrors)
		st.mirrors[k] = m
	}
}

// recordMirrors returns when the ledger names the standbys that are in sync.
func (st *Store) recordMirrors(ctx context.Context) error {
	st.mu.Lock()
	open := st.open
	st.version++
	st.mu.Unlock()
	if !open {
		return errNotRunning
	}
	return st.writeLedger(ctx)
}

// awaitMirrors returns when the standbys have all changes of a replica.
func (st *Store) awaitMirrors(ctx context.Context, k replicaKey) error {
	if st.cfg.Mirrors == nil {
		return nil
	}
	st.mu.Lock()
	m := st.mirrors[k]
	st.mu.Unlock()
	if m == nil {
		return errNotRunning
	}
	return m.item.Await(ctx)
}

// Serving reports whether the store has opened its replicas. st may be nil.
func (st *Store) Serving() bool {
	if !st.enter() {
		return false
	}
	st.users.Done()
	return true
}

// Gone reports whether the site certainly no longer needs the replica with that mirror.Ref.Name. st may be nil.
func (st *Store) Gone(name string) bool {
	if st == nil {
		return false
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	for k, e := range st.entries {
		if !e.Taken && k.mirrorName() == name {
			return false
		}
	}
	return st.open && st.version == st.recorded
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
