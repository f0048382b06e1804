// SPDX-License-Identifier: Apache-2.0

// This file gives Java workers an assignment in which a node with a new address is a new node.

package addresses

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// resolveEvery is how often a name is resolved while its address is not the one that the assignment notes. The name service may be
	// behind, or the supervisor behind a NAT. For a gateway, no address is noted.
	resolveEvery = 2 * time.Second
	// refreshEvery is the same for any other supervisor, of which a large cluster has many.
	refreshEvery = 10 * time.Second
	// forgetAfter is how long the address of a name is kept that no worker has asked for.
	forgetAfter = 10 * time.Minute
)

// Peers resolves the names of other nodes. It is safe for concurrent use.
type Peers struct {
	Lookup Lookup
	Now    func() time.Time

	mu    sync.Mutex
	known map[string]resolved // by host name
}

type resolved struct {
	address netip.Addr // invalid until a lookup has succeeded
	// changed says that a lookup has had another result than the first, which may have been a failure.
	changed bool
	// unknown says that the name service has answered that there is no such name.
	unknown    bool
	at, needed time.Time
}

// Pin returns an assignment for the workers of the supervisor self. It renames the other nodes that have a noted address, and those whose
// name has changed its address. With keepNames, their hosts stay names, because the workers look for them in each other's certificates.
func (p *Peers) Pin(ctx context.Context, a *storm.Assignment, self string, keepNames bool) *storm.Assignment {
	noted := cluster.Addresses(a)
	addresses := map[string]string{}
	for node, r := range p.resolveAll(ctx, a, self) {
		// A node keeps its id until it has moved, because a worker also reconnects when it falls back on the cluster state.
		moved := noted[node] != "" || r.changed
		if moved && r.address.IsValid() {
			addresses[node] = r.address.String()
		}
	}
	if len(addresses) == 0 {
		return a
	}
	return renamed(a, addresses, keepNames)
}

// Locate returns the addresses of the nodes of an assignment other than self. That of a name that does not exist is invalid. A node is
// missing if the name service has not answered yet.
func (p *Peers) Locate(ctx context.Context, a *storm.Assignment, self string) map[string]netip.Addr {
	noted := cluster.Addresses(a)
	addresses := map[string]netip.Addr{}
	for node, r := range p.resolveAll(ctx, a, self) {
		if address, err := netip.ParseAddr(noted[node]); err == nil {
			addresses[node] = address
		} else if r.address.IsValid() || r.unknown {
			addresses[node] = r.address
		}
	}
	return addresses
}

// resolveAll resolves the hosts of the nodes other than self, and returns the results by node.
func (p *Peers) resolveAll(ctx context.Context, a *storm.Assignment, self string) map[string]resolved {
	noted := cluster.Addresses(a)
	nodes := slices.DeleteFunc(slices.Collect(maps.Keys(a.NodeHost)), func(node string) bool { return node == self })
	found := make([]resolved, len(nodes))
	var lookups sync.WaitGroup
	for i, node := range nodes {
		every := refreshEvery
		if noted[node] != "" || multisite.IsSiteNode(node) {
			every = resolveEvery
		}
		last, due := p.recall(a.NodeHost[node], noted[node], every)
		found[i] = last
		if due {
			lookups.Go(func() { found[i] = p.resolve(ctx, a.NodeHost[node], noted[node]) })
		}
	}
	lookups.Wait()
	byNode := make(map[string]resolved, len(nodes))
	for i, node := range nodes {
		byNode[node] = found[i]
	}
	return byNode
}

// recall returns what is known of a host, and whether it is time to resolve it.
func (p *Peers) recall(host, noted string, every time.Duration) (_ resolved, due bool) {
	now := p.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	r, known := p.known[host]
	if !known {
		return r, true
	}
	r.needed = now
	p.known[host] = r
	return r, r.address.String() != noted && now.Sub(r.at) >= every
}

// resolve looks a host up. If that fails, it keeps the last address, so that workers keep their connections.
func (p *Peers) resolve(ctx context.Context, host, noted string) resolved {
	found, err := p.Lookup(ctx, host)
	fault, isDNS := errors.AsType[*net.DNSError](err)
	now := p.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	before, known := p.known[host]
	r := resolved{address: choose(found, noted, before.address), unknown: isDNS && fault.IsNotFound, at: now, needed: now}
	r.changed = before.changed
	if known && r.address != before.address {
		r.changed = true
	}
	if p.known == nil {
		p.known = map[string]resolved{}
	}
	p.known[host] = r
	if !known { // Only a new name makes the map grow.
		maps.DeleteFunc(p.known, func(_ string, r resolved) bool { return now.Sub(r.needed) > forgetAfter })
	}
	return r
}

// choose picks one of a name's addresses: the noted one, or else the last one, or else the first.
func choose(found []netip.Addr, noted string, last netip.Addr) netip.Addr {
	if i := slices.IndexFunc(found, func(address netip.Addr) bool { return address.String() == noted }); i >= 0 {
		return found[i]
	}
	if len(found) == 0 || slices.Contains(found, last) {
		return last
	}
	return found[0]
}

// renamed returns a copy of an assignment in which each node of addresses is "ID@ADDRESS", with the address as its host unless keepNames is set.
func renamed(a *storm.Assignment, addresses map[string]string, keepNames bool) *storm.Assignment {
	rename := func(node string) string {
		if address, ok := addresses[node]; ok {
			return node + "@" + address
		}
		return node
	}
	next := *a
	next.NodeHost = maps.Clone(a.NodeHost)
	for node, address := range addresses {
		delete(next.NodeHost, node)
		next.NodeHost[rename(node)] = address
		if keepNames {
			next.NodeHost[rename(node)] = a.NodeHost[node]
		}
	}
	next.ExecutorNodePort = maps.Clone(a.ExecutorNodePort)
	for executor, at := range a.ExecutorNodePort {
		if at != nil {
			next.ExecutorNodePort[executor] = &storm.NodeInfo{Node: rename(at.Node), Port: at.Port}
		}
	}
	return &next
}
