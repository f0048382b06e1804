// SPDX-License-Identifier: Apache-2.0

// This file limits the connections that have not finished their handshake.
//
// Such a connection can displace only another of its kind, from the host that has the most, so a flood neither closes an
// authenticated connection nor keeps other hosts from logging in. When authenticated connections fill the server, a few handshakes
// are admitted beyond the limit, and each evicts an idle connection only after it has succeeded.

package rpc

import "net/netip"

const (
	// maxPending bounds the handshakes that have not begun or not ended, and with maxSASLMessage the memory that unauthenticated peers can occupy.
	maxPending = 1024
	// maxExtra bounds the handshakes beyond Config.MaxConns and Config.Files.
	maxExtra = 8
)

// pending holds the connections that are in their handshake, by host and oldest first. It is guarded by conns.mu.
type pending struct {
	hosts map[netip.Addr]*pendingHost
	count int
	extra int // those of them that have conn.extra set
}

type pendingHost struct {
	ring
	count int
}

func (p *pending) push(c *conn) {
	ip := ipOf(c.peer.Addr)
	if p.hosts == nil {
		p.hosts = map[netip.Addr]*pendingHost{}
	}
	if p.hosts[ip] == nil {
		p.hosts[ip] = &pendingHost{}
	}
	p.hosts[ip].push(c)
	p.hosts[ip].count++
	p.count++
	if c.pending = true; c.extra {
		p.extra++
	}
}

// remove takes c out if it is in.
func (p *pending) remove(c *conn) {
	if !c.pending {
		return
	}
	ip := ipOf(c.peer.Addr)
	p.hosts[ip].remove(c)
	if p.hosts[ip].count--; p.hosts[ip].count == 0 {
		delete(p.hosts, ip)
	}
	p.count--
	if c.pending = false; c.extra {
		p.extra--
	}
}

// victim returns the oldest connection of the host that has the most. There must be one.
func (p *pending) victim() *conn {
	busiest := &pendingHost{}
	for _, host := range p.hosts {
		if host.count > busiest.count {
			busiest = host
		}
	}
	return busiest.first
}

// addPending registers a connection that has yet to authenticate, and returns the one that it has closed for it, if any. The caller
// holds mu.
func (s *conns) addPending(c *conn) (evicted *conn) {
	switch {
	case s.pending.count < maxPending && s.takeRoom():
	case s.pending.count < maxPending && s.pending.extra < maxExtra:
		c.extra = true
	default:
		evicted = s.pending.victim()
		c.extra = evicted.extra
		s.end(evicted) // the new connection inherits its share of files
	}
	s.all[c] = struct{}{}
	s.pending.push(c)
	return evicted
}

// promote makes an authenticated connection an ordinary, idle one. If it was admitted beyond the limit, it closes and returns another,
// or returns false if all others are busy.
func (s *conns) promote(c *conn) (evicted *conn, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !c.pending { // it has been closed meanwhile
		return nil, false
	}
	if c.extra && !s.takeRoom() {
		if evicted = s.pending.holder(); evicted == nil {
			evicted = s.dispensable()
		}
		if evicted == nil {
			return nil, false
		}
		s.end(evicted)
	}
	s.pending.remove(c)
	c.extra = false
	s.idle.push(c)
	return evicted, true
}

// holder returns a connection in its handshake that counts against the limit, or nil.
func (p *pending) holder() *conn {
	for _, host := range p.hosts {
		for c := host.first; c != nil; c = c.newer {
			if !c.extra {
				return c
			}
		}
	}
	return nil
}
