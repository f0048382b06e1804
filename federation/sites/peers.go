// SPDX-License-Identifier: Apache-2.0

// This file changes the peers and the certificates of a running Mesh.

package sites

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

var errUntrusted = errors.New("its certificate is no longer trusted")

// peerSet is the immutable result of one call of SetPeers.
type peerSet struct {
	identity *Identity
	byName   map[string]*link
	sorted   []*link
}

func (m *Mesh) identity() *Identity { return m.peers.Load().identity }

// link returns nil for a site that is not a peer.
func (m *Mesh) link(name string) *link { return m.peers.Load().byName[name] }

// links returns the links in the order of their names.
func (m *Mesh) links() []*link { return m.peers.Load().sorted }

// SetPeers replaces the peers and the certificates. A connection ends only if its peer is removed or replaced, if that peer's certificate is no longer
// trusted, or if it was dialed and the addresses have changed. Calls must not overlap.
func (m *Mesh) SetPeers(cfg Config, identity *Identity) {
	before := m.peers.Load()
	next := &peerSet{identity: identity, byName: map[string]*link{}}
	for _, name := range slices.Sorted(maps.Keys(cfg.Peers)) {
		l := before.byName[name]
		if l == nil || l.peer().Key != cfg.Peers[name].Key { // Another holder of the name inherits neither the connection nor its term.
			l = &link{name: name, status: Status{Name: name, Since: time.Now().UnixMilli(), Why: "no heartbeat reply yet"}}
		}
		l.setPeer(cfg.Peers[name])
		next.byName[name] = l
		next.sorted = append(next.sorted, l)
	}
	m.peers.Store(next)
	for name, l := range before.byName {
		if next.byName[name] != l {
			l.remove()
		} else {
			l.closeIfUntrusted(identity)
		}
	}
	select {
	case m.changed <- struct{}{}:
	default: // A signal is waiting already.
	}
}

func (l *link) setPeer(p Peer) {
	l.entry.Store(&p)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.status.Address = strings.Join(p.AllAddresses(), ",")
}

func (l *link) remove() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.removed = true
	if l.session != nil {
		l.session.Close(errRemoved)
	}
}

func (l *link) closeIfUntrusted(id *Identity) {
	if s := l.current(); s != nil {
		if name, _ := id.nameOf(s.chain); name != l.name {
			s.Close(errUntrusted)
		}
	}
}

// route is one way to reach a peer. The address is empty for the way through relays.
type route struct {
	link    *link
	address string
}

func (m *Mesh) routes() []route {
	var all []route
	for _, l := range m.links() {
		all = append(all, route{link: l})
		for _, address := range l.peer().AllAddresses() {
			all = append(all, route{l, address})
		}
	}
	return all
}

// keepCalling runs a loop for each route until ctx ends, and follows SetPeers.
func (m *Mesh) keepCalling(ctx context.Context) {
	Each(ctx, m.changed, m.routes, func(ctx context.Context, r route) {
		if r.address == "" {
			m.keepRelayed(ctx, r.link)
		} else {
			m.keepDialing(ctx, r.link, r.address)
		}
	})
}

// Each runs a goroutine for each key that list returns, until ctx ends. It calls list again after each signal, and ends the context of a key
// that is gone. It returns when all goroutines have.
func Each[K comparable](ctx context.Context, changed <-chan struct{}, list func() []K, run func(context.Context, K)) {
	var all sync.WaitGroup
	defer all.Wait()
	stops := map[K]context.CancelFunc{}
	for {
		gone := maps.Clone(stops)
		for _, key := range list() {
			delete(gone, key)
			if stops[key] == nil {
				own, stop := context.WithCancel(ctx)
				stops[key] = stop
				all.Go(func() { run(own, key) })
			}
		}
		for key, stop := range gone {
			stop()
			delete(stops, key)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}
