// SPDX-License-Identifier: Apache-2.0

// This file applies a list of networks to connections, and remembers whom it has refused.

package trust

import (
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"
)

const (
	// remembered is how long a refusal counts as recent. The log names an address at most once in that time.
	remembered = time.Minute
	// maxRemembered limits the addresses of recent refusals.
	maxRemembered = 256
	// logBurst is how many refusals the log names at once. After those it names one in each second.
	logBurst = 10
	// ownAge is how long the addresses of this machine are cached.
	ownAge = time.Second
)

// Gate admits this machine and some networks. It is safe for concurrent use.
type Gate struct {
	networks Networks
	log      *zap.Logger
	logging  *rate.Limiter

	mu      sync.Mutex // guards the fields below
	refused map[netip.Addr]refusal
	own     []netip.Addr
	ownRead time.Time
}

type refusal struct{ last, logged time.Time }

// NewGate returns a Gate for some networks.
func NewGate(networks Networks, log *zap.Logger) *Gate {
	return &Gate{networks: networks, log: log, logging: rate.NewLimiter(1, logBurst), refused: map[netip.Addr]refusal{}}
}

// Admits reports whether a peer may use the port at a local address, and logs a refusal.
func (g *Gate) Admits(peer netip.Addr, local net.Addr) bool {
	peer = plain(peer)
	if peer.IsLoopback() || g.networks.Contains(peer) {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	if now.Sub(g.ownRead) > ownAge {
		g.own = OwnAddresses()
		g.ownRead = now
	}
	if slices.Contains(g.own, peer) {
		return true
	}
	g.forgetOld(now)
	r, known := g.refused[peer]
	r.last = now
	if now.Sub(r.logged) > remembered && g.logging.Allow() {
		r.logged = now
		g.log.Warn("refused a host that gust.trusted.networks does not list", zap.Stringer("address", peer), zap.Stringer("listener", local))
	}
	if known || len(g.refused) < maxRemembered {
		g.refused[peer] = r
	}
	return false
}

// forgetOld drops the refusals that are no longer recent. The caller holds mu.
func (g *Gate) forgetOld(now time.Time) {
	maps.DeleteFunc(g.refused, func(_ netip.Addr, r refusal) bool { return now.Sub(r.last) > remembered })
}

// Refused returns the addresses that were refused in the last minute, in order.
func (g *Gate) Refused() []netip.Addr {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.forgetOld(time.Now())
	return slices.SortedFunc(maps.Keys(g.refused), netip.Addr.Compare)
}

// Guard returns a listener that closes the connections of other hosts before any byte is read or written.
func (g *Gate) Guard(ln net.Listener) net.Listener { return guarded{ln, g} }

type guarded struct {
	net.Listener
	gate *Gate
}

func (l guarded) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		peer, isTCP := conn.RemoteAddr().(*net.TCPAddr)
		if !isTCP || l.gate.Admits(peer.AddrPort().Addr(), conn.LocalAddr()) {
			return conn, nil
		}
		_ = conn.Close() // Nothing was sent.
	}
}

// OwnAddresses returns the addresses of this machine's interfaces, or none if the system does not tell them.
func OwnAddresses() []netip.Addr {
	var own []netip.Addr
	all, _ := net.InterfaceAddrs()
	for _, one := range all {
		if network, err := netip.ParsePrefix(one.String()); err == nil {
			own = append(own, plain(network.Addr()))
		}
	}
	return own
}
