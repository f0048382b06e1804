// SPDX-License-Identifier: Apache-2.0

// This file gives Java workers an assignment in which a node with a new address is a new node.

package addresses

import (
	"cmp"
	"context"
	"maps"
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
	address, first netip.Addr // invalid until a lookup has succeeded
	at, needed     time.Time
}

// Pin returns an assignment for the workers of the supervisor self. It renames the other nodes that have a noted address, and a moved gateway.
func (p *Peers) Pin(ctx context.Context, a *storm.Assignment, self string) *storm.Assignment {
	noted := cluster.Addresses(a)
	nodes := slices.DeleteFunc(slices.Collect(maps.Keys(a.NodeHost)), func(node string) bool {
		return node == self || noted[node] == "" && !multisite.IsSiteNode(node)
	})
	if len(nodes) == 0 {
		return a
	}
	found := make([]resolved, len(nodes))
	var lookups sync.WaitGroup
	for i, node := range nodes {
		lookups.Go(func() { found[i] = p.resolve(ctx, a.NodeHost[node], noted[node]) })
	}
	lookups.Wait()
	p.forget()
	addresses := map[string]string{}
	for i, node := range nodes {
		// A gateway keeps its node until it has moved, because a worker also reconnects when it falls back on the cluster state.
		if r := found[i]; r.address.IsValid() && (noted[node] != "" || r.address != r.first) {
			addresses[node] = r.address.String()
		}
	}
	return renamed(a, addresses)
}

// resolve returns the address of a host. If the lookup fails, that is the last one, so that workers keep their connections.
func (p *Peers) resolve(ctx context.Context, host, noted string) resolved {
	now := p.Now()
	p.mu.Lock()
	r := p.known[host]
	p.mu.Unlock()
	if r.address.String() != noted && now.Sub(r.at) >= resolveEvery {
		found, _ := p.Lookup(ctx, host) // the next attempt follows soon
		r.address = choose(found, noted, r.address)
		r.at = now
	}
	r.first = cmp.Or(r.first, r.address)
	r.needed = now
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.known == nil {
		p.known = map[string]resolved{}
	}
	p.known[host] = r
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

func (p *Peers) forget() {
	now := p.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.known, func(_ string, r resolved) bool { return now.Sub(r.needed) > forgetAfter })
}

// renamed returns a copy of an assignment in which each node of addresses is "ID@ADDRESS", with the address as its host.
func renamed(a *storm.Assignment, addresses map[string]string) *storm.Assignment {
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
	}
	next.ExecutorNodePort = maps.Clone(a.ExecutorNodePort)
	for executor, at := range a.ExecutorNodePort {
		if at != nil {
			next.ExecutorNodePort[executor] = &storm.NodeInfo{Node: rename(at.Node), Port: at.Port}
		}
	}
	return &next
}
