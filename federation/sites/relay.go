// SPDX-License-Identifier: Apache-2.0

// This file connects peers that cannot reach each other directly, through other sites.
//
// A leg is a direct connection whose two ends grant each other Relay, and a relay path is a chain of legs. In each
// heartbeat reply over a leg, a site advertises its shortest paths. It advertises whole paths, so that loops can be
// detected. To connect, the caller names a whole path. Each site on it checks the legs to both of its neighbours, and then
// copies bytes between two streams. The two ends run their TLS handshake inside, as they would over TCP, so a relay can
// drop the connection but can neither read nor forge its data.
//
// A relayed connection is never a leg, because nested paths would evade maxRelays. If a relay crashes, the connection ends,
// and the two ends try the remaining paths.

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

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	relayKind = "relay"
	// maxRelays limits the number of sites between the two ends of a path.
	maxRelays = 3
)

// relayPath is a list of sites, each of which has a leg to the next.
type relayPath []string

func (path relayPath) end() string { return path[len(path)-1] }

func (path relayPath) compare(other relayPath) int {
	return cmp.Or(cmp.Compare(len(path), len(other)), slices.Compare(path, other))
}

// check validates a path that includes both of its ends.
func (path relayPath) check() error {
	if len(path) > maxRelays+2 {
		return fmt.Errorf("a relay path has at most %d relays", maxRelays)
	}
	for i, name := range path {
		if err := CheckName(name); err != nil {
			return err
		}
		if slices.Contains(path[:i], name) {
			return fmt.Errorf("the relay path passes through site %s twice", name)
		}
	}
	return nil
}

// isLeg reports whether this end allows s to be a leg. The other end checks its own grant.
func (l *link) isLeg(s *session) bool { return s != nil && len(s.via) == 0 && l.peer().May(Relay) }

func (l *link) advertisedPaths() map[string]relayPath {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.paths
}

// usablePaths returns those of a peer's advertised paths that this site could use, by destination.
func (m *Mesh) usablePaths(peer string, advertised []relayPath) map[string]relayPath {
	paths := map[string]relayPath{}
	for _, path := range advertised[:min(len(advertised), maxAdvertised)] {
		if len(path) > 0 && path[0] == peer && append(relayPath{m.name}, path...).check() == nil {
			paths[path.end()] = path
		}
	}
	return paths
}

// pathsFor returns the paths to advertise to a peer: the shortest from this site to each site, including this one, that the
// peer could extend.
func (m *Mesh) pathsFor(peer string) []relayPath {
	best := map[string]relayPath{m.name: nil}
	for _, l := range m.links() {
		for end, path := range l.advertisedPaths() {
			old, known := best[end]
			if len(path) <= maxRelays && !slices.Contains(path, peer) && (!known || path.compare(old) < 0) {
				best[end] = path
			}
		}
	}
	paths := slices.SortedFunc(maps.Values(best), relayPath.compare)
	for i, path := range paths {
		paths[i] = append(relayPath{m.name}, path...)
	}
	return paths[:min(len(paths), maxAdvertised)]
}

// shorterPaths returns the relay paths to a peer that are shorter than the current connection, or all of them if there is
// no connection. The shortest comes first.
func (m *Mesh) shorterPaths(to *link) (paths []relayPath) {
	now := to.current()
	if now != nil && len(now.via) <= 1 {
		return nil
	}
	for _, l := range m.links() {
		if path := l.advertisedPaths()[to.name]; len(path) > 1 && (now == nil || len(path)-1 < len(now.via)) {
			paths = append(paths, path)
		}
	}
	slices.SortFunc(paths, relayPath.compare)
	return paths
}

// keepRelayed connects to a peer through relays whenever that gives a shorter path than the current one.
func (m *Mesh) keepRelayed(ctx context.Context, l *link) {
	var sessions sync.WaitGroup
	defer sessions.Wait()
	for failed := 0; clock.WaitTick(ctx, redialPause) == nil; {
		paths := m.shorterPaths(l)
		if len(paths) == 0 {
			continue
		}
		// Try the paths in turn, because a site may advertise one that does not work.
		path := paths[failed%len(paths)]
		via := path[:len(path)-1]
		var conn *secureConn
		stream, err := m.openLeg(ctx, path[0], append(relayPath{m.name}, path...))
		if err == nil {
			conn, err = m.handshake(ctx, stream, tls.Client, m.identity().clientConfig(l.name))
		}
		if err != nil {
			failed++
			l.markDown(nil, fmt.Errorf("connect via %s: %w", strings.Join(via, ", "), err))
			continue
		}
		failed = 0
		sessions.Go(func() { m.serveSession(ctx, l, conn, m.name, via) })
	}
}

// openLeg asks the next site on a path to continue the connection.
func (m *Mesh) openLeg(ctx context.Context, next string, path relayPath) (*Stream, error) {
	if l := m.link(next); l != nil {
		if s := l.current(); l.isLeg(s) {
			return open(ctx, s, relayKind, path, new(struct{}))
		}
	}
	return nil, fmt.Errorf("site %s does not relay to site %s", m.name, next)
}

// relay handles a relay request. It forwards the connection to the next site, or accepts it if the path ends here.
func (m *Mesh) relay(ctx context.Context, c *Call) error {
	if !c.leg {
		return fmt.Errorf("site %s does not relay from site %s", m.name, c.From.Name)
	}
	var path relayPath
	if err := c.Question(&path); err != nil {
		return err
	}
	if err := path.check(); err != nil {
		return err
	}
	here := slices.Index(path, m.name)
	if len(path) < 3 || here < 1 || path[here-1] != c.From.Name {
		return fmt.Errorf("the path does not lead from site %s to site %s, or has no relay", c.From.Name, m.name)
	}
	if here == len(path)-1 {
		return m.takeRelayed(ctx, c, path)
	}
	from := m.link(c.From.Name)
	if from == nil {
		return errRemoved
	}
	defer from.relayed.Add(-1)
	// Without this limit, one peer could use up all the streams that this site may open to another.
	if from.relayed.Add(1) > maxAdvertised {
		return fmt.Errorf("site %s already relays %d connections from site %s", m.name, maxAdvertised, c.From.Name)
	}
	next, err := m.openLeg(ctx, path[here+1], path)
	if err != nil {
		return err
	}
	defer next.End()
	if err := c.Answer(nil); err != nil {
		return err
	}
	var back sync.WaitGroup
	back.Go(func() { pipe(c, next) })
	pipe(next, c)
	back.Wait()
	return nil
}

// pipe copies until either stream ends, and then closes both. Errors are left to the two ends of the relayed connection to
// report.
func pipe(to, from io.ReadWriteCloser) {
	_, _ = io.Copy(to, from)
	_ = errors.Join(to.Close(), from.Close())
}

// takeRelayed accepts a relayed connection. The handshake must prove that the caller is the first site of the path.
func (m *Mesh) takeRelayed(ctx context.Context, c *Call, path relayPath) error {
	l := m.link(path[0])
	if l == nil {
		return errcode.With(errcode.NotAPeer, fmt.Errorf("site %s is not a peer of site %s", path[0], m.name)) // Older releases compare the text.
	}
	if err := c.Answer(nil); err != nil {
		return err
	}
	var caller string
	conn, err := m.handshake(ctx, c, tls.Server, m.identity().serverConfig(&caller))
	if err != nil {
		return err
	}
	if caller != path[0] {
		return fmt.Errorf("site %s connected over a relay path that claims to begin at site %s", caller, path[0])
	}
	slices.Reverse(path)
	m.serveSession(ctx, l, conn, caller, path[1:len(path)-1])
	return nil
}
