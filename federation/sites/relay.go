// SPDX-License-Identifier: Apache-2.0

// This file joins peers that have no line between them through other sites.
//
// A leg is a direct connection whose two ends grant each other Relay. With each heartbeat over a leg a site tells its shortest ways along legs. Who
// wants a peer names a whole way, each site on it joins two streams, and the two ends shake hands inside as they would over TCP.

package sites

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/gust-stream/gust/internal/clock"
)

const (
	relayKind = "relay"
	// mostRelays bounds the sites between two ends.
	mostRelays = 3
)

// way is sites, each with a leg to the next.
type way []string

func (w way) end() string { return w[len(w)-1] }

func (w way) compare(other way) int {
	return cmp.Or(cmp.Compare(len(w), len(other)), slices.Compare(w, other))
}

// check takes a way with both its ends.
func (w way) check() error {
	if len(w) > mostRelays+2 {
		return fmt.Errorf("a way has at most %d relays", mostRelays)
	}
	for i, name := range w {
		if err := CheckName(name); err != nil {
			return err
		}
		if slices.Contains(w[:i], name) {
			return fmt.Errorf("the way passes site %s twice", name)
		}
	}
	return nil
}

// isLeg is this end's half of the answer.
func (l *link) isLeg(s *session) bool { return s != nil && len(s.via) == 0 && l.peer.May(Relay) }

func (l *link) offered() map[string]way {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ways
}

// usable are those of the ways that a peer told which this site could go, by their end.
func (m *Mesh) usable(peer string, told []way) map[string]way {
	ways := map[string]way{}
	for _, w := range told[:min(len(told), mostSeen)] {
		if len(w) > 0 && w[0] == peer && append(way{m.name}, w...).check() == nil {
			ways[w.end()] = w
		}
	}
	return ways
}

// waysFor is the shortest way from here to each site, this one too, that a peer could go on.
func (m *Mesh) waysFor(peer string) []way {
	best := map[string]way{m.name: nil}
	for _, l := range m.links {
		for end, w := range l.offered() {
			if old, known := best[end]; len(w) <= mostRelays && !slices.Contains(w, peer) && (!known || w.compare(old) < 0) {
				best[end] = w
			}
		}
	}
	ways := slices.SortedFunc(maps.Values(best), way.compare)
	for i, w := range ways {
		ways[i] = append(way{m.name}, w...)
	}
	return ways[:min(len(ways), mostSeen)]
}

// betterWays are those through relays to a peer that are shorter than the one in use, the shortest first.
func (m *Mesh) betterWays(to *link) (ways []way) {
	now := to.current()
	if now != nil && len(now.via) <= 1 {
		return nil
	}
	for _, l := range m.links {
		if w := l.offered()[to.peer.Name]; len(w) > 1 && (now == nil || len(w)-1 < len(now.via)) {
			ways = append(ways, w)
		}
	}
	slices.SortFunc(ways, way.compare)
	return ways
}

// keepRelayed calls a peer through others whenever that is better than what there is.
func (m *Mesh) keepRelayed(ctx context.Context, l *link) {
	var sessions sync.WaitGroup
	defer sessions.Wait()
	for failed := 0; clock.Wait(ctx, redialPause) == nil; {
		ways := m.betterWays(l)
		if len(ways) == 0 {
			continue
		}
		w := ways[failed%len(ways)] // a site may offer what it cannot do
		via := w[:len(w)-1]
		var conn *secured
		stream, err := m.openLeg(ctx, w[0], append(way{m.name}, w...))
		if err == nil {
			conn, err = secure(ctx, stream, tls.Client, m.identity.calling(l.peer.Name))
		}
		if err != nil {
			failed++
			l.leave(nil, fmt.Errorf("call via %s: %w", strings.Join(via, ", "), err))
			continue
		}
		failed = 0
		sessions.Go(func() { m.converse(ctx, l, conn, m.name, via) })
	}
}

// openLeg asks the next site of a way to go on with it.
func (m *Mesh) openLeg(ctx context.Context, next string, w way) (*Stream, error) {
	if l := m.links[next]; l != nil {
		if s := l.current(); l.isLeg(s) {
			return open(ctx, s, relayKind, w, new(struct{}))
		}
	}
	return nil, fmt.Errorf("site %s does not relay to site %s", m.name, next)
}

// relay passes a connection on, or is its end.
func (m *Mesh) relay(ctx context.Context, c *Call) error {
	if !c.leg {
		return fmt.Errorf("site %s does not relay from site %s", m.name, c.From.Name)
	}
	var w way
	if err := c.Question(&w); err != nil {
		return err
	}
	if err := w.check(); err != nil {
		return err
	}
	here := slices.Index(w, m.name)
	if len(w) < 3 || here < 1 || w[here-1] != c.From.Name {
		return fmt.Errorf("the way does not lead from site %s to site %s with a relay", c.From.Name, m.name)
	}
	if here == len(w)-1 {
		return m.takeRelayed(ctx, c, w)
	}
	from := m.links[c.From.Name]
	defer from.relayed.Add(-1)
	if from.relayed.Add(1) > mostSeen { // or one peer could use up the streams that this site has at another
		return fmt.Errorf("site %s relays %d connections from site %s already", m.name, mostSeen, c.From.Name)
	}
	next, err := m.openLeg(ctx, w[here+1], w)
	if err != nil {
		return err
	}
	defer next.End()
	if err := c.Answer(nil); err != nil {
		return err
	}
	var back sync.WaitGroup
	back.Go(func() { pass(c, next) })
	pass(next, c)
	back.Wait()
	return nil
}

// pass copies until either stream ends, and ends both. The two ends of the connection tell of that.
func pass(to, from io.ReadWriteCloser) {
	_, _ = io.Copy(to, from)
	_ = errors.Join(to.Close(), from.Close())
}

func (m *Mesh) takeRelayed(ctx context.Context, c *Call, w way) error {
	l := m.links[w[0]]
	if l == nil {
		return fmt.Errorf("site %s is no peer of site %s", w[0], m.name)
	}
	if err := c.Answer(nil); err != nil {
		return err
	}
	var caller string
	conn, err := secure(ctx, c, tls.Server, m.identity.called(&caller))
	if err != nil {
		return err
	}
	if caller != w[0] {
		return fmt.Errorf("site %s calls in the name of site %s", caller, w[0])
	}
	slices.Reverse(w)
	m.converse(ctx, l, conn, caller, w[1:len(w)-1])
	return nil
}
