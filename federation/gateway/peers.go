// SPDX-License-Identifier: Apache-2.0

// This file follows the changes of the site's peers and certificates, and exchanges introductions with the peers. Package roster has the rules.

package gateway

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
)

var errPeersChanged = errors.New("the site's peers have changed")

// acquaintance is what the gateway derives from one snapshot of its peers and one reading of the certificates. It is immutable.
type acquaintance struct {
	*roster.Snapshot
	identity *sites.Identity
	// peers are those that the mesh has. listedKeys has the fingerprints of the ones in the configuration.
	peers      map[string]sites.Peer
	listedKeys map[string]string
	// fault says why the certificates are those of an earlier reading, or is "".
	fault string
	// toJoined has the introductions for the peers that have joined, and toListed those for the others.
	toJoined, toListed digested[roster.Introductions]
	// toUnaccepted has only this site's own addresses and certificate.
	toUnaccepted digested[roster.Introductions]
}

// digested is a value with a hash of its JSON.
type digested[T any] struct {
	value  T
	digest string
}

func newAcquaintance(s *roster.Snapshot, id *sites.Identity, cfg Config) *acquaintance {
	introduce := func(toJoined bool) digested[roster.Introductions] {
		in := s.Roster.Introduce(s.Listed.Config, id, toJoined)
		if len(cfg.Election.Hosts) > max(len(in.Self.Addresses), 1) { // The site has added a standby since it gave its addresses.
			in.Self.Addresses = slices.Compact(slices.Sorted(slices.Values(slices.Concat(in.Self.Addresses, cfg.ownAddresses()))))
		}
		return digested[roster.Introductions]{in, digestOf(in)}
	}
	listedKeys := map[string]string{}
	for name := range s.Listed.Peers {
		listedKeys[name] = roster.FingerprintOf(id.Of(name))
	}
	a := &acquaintance{Snapshot: s, identity: id, peers: s.All.Peers, listedKeys: listedKeys, toJoined: introduce(true), toListed: introduce(false)}
	own := a.toListed.value.For(sites.Peer{Unaccepted: true})
	a.toUnaccepted = digested[roster.Introductions]{own, digestOf(own)}
	return a
}

// withOldCertificates returns the peers that can be served with a's certificates. A name whose holder has changed, been accepted
// or named another certificate since is left out, because the certificate for it may be that of an earlier holder.
func (a *acquaintance) withOldCertificates(all sites.Config) sites.Config {
	all.Peers = maps.Clone(all.Peers)
	maps.DeleteFunc(all.Peers, func(name string, p sites.Peer) bool {
		old, known := a.peers[name]
		return !known || !isSameHolder(old, p) || old.PEM != p.PEM
	})
	return all
}

// describeUnread says what follows from a certificate that cannot be read. served is the result of withOldCertificates for all.
func describeUnread(err error, all, served sites.Config) string {
	leftOut := slices.DeleteFunc(slices.Sorted(maps.Keys(all.Peers)), func(name string) bool {
		_, isServed := served.Peers[name]
		return isServed
	})
	if len(leftOut) == 0 {
		return fmt.Sprintf("%.300s; the previous certificates stay in use", err)
	}
	return fmt.Sprintf("%.300s; until that is corrected, there is no connection to %s", err, roster.NameList(leftOut))
}

// isSameHolder reports whether two entries of one name stand for the same site, with the same standing.
func isSameHolder(a, b sites.Peer) bool {
	return a.Name == b.Name && a.Key == b.Key && a.Unaccepted == b.Unaccepted
}

func (a *acquaintance) introductionsFor(peer string) digested[roster.Introductions] {
	if p, known := a.peers[peer]; !known || p.Unaccepted {
		return a.toUnaccepted
	}
	if a.Roster.Members[peer].Joined != 0 {
		return a.toJoined
	}
	return a.toListed
}

// certificateFiles lists the files that sites.LoadIdentity reads.
func (g *Gateway) certificateFiles() []string {
	listed := g.directory.Current().Listed
	paths := []string{listed.Certificate, listed.Key}
	for _, p := range listed.Peers {
		paths = append(paths, p.Certificate)
	}
	slices.Sort(paths)
	return paths
}

// readPeers reads the roster and the configuration, which a standby last read at its start. It waits until both are valid, because a peer's
// topologies would be ended without its grants.
func (g *Gateway) readPeers(ctx context.Context) error {
	for {
		err := g.directory.Refresh(ctx)
		if err == nil {
			err = g.directory.Reload()
		}
		if err == nil {
			g.applyPeers()
			return nil
		}
		g.Log.Error("cannot read the site's peers; retrying", zap.Error(err))
		if err := clock.Wait(ctx, retryPause); err != nil {
			return err
		}
	}
}

// partners returns the sites that the configuration names as the standby or in a contract.
func (cfg Config) partners() []string {
	all := slices.Sorted(maps.Keys(cfg.Balance.Contracts))
	if cfg.Standby != "" {
		all = append(all, cfg.Standby)
	}
	return all
}

// applyPeers passes the current peers and certificates to the mesh. If a file cannot be read, it keeps the previous certificates, but no peer
// that has been removed and no grant that has been revoked. It also drops a peer whose name has a new entry, because rights are looked up by
// name, and those of that entry would go to the earlier key.
func (g *Gateway) applyPeers() {
	s := g.directory.Current()
	served := s.All
	fault := ""
	id, err := sites.LoadIdentity(served)
	if err != nil {
		id = g.known.Load().identity
		served = g.known.Load().withOldCertificates(served)
		fault = describeUnread(err, s.All, served)
		g.Log.Error("cannot read the certificates of sites", zap.String("why", fault))
	}
	for _, name := range g.cfg.partners() {
		if _, known := s.All.Peers[name]; !known {
			g.Log.Error("a site is named as the standby or in a contract, but has not joined and is not listed in "+config.GustFederationPeers, zap.String("site", name))
		}
	}
	g.mesh.SetPeers(served, id)
	next := newAcquaintance(s, id, g.cfg)
	next.peers = served.Peers
	next.fault = fault
	g.known.Store(next)
}

// followPeers keeps the mesh current, and runs the loops for each peer, until ctx ends.
func (g *Gateway) followPeers(ctx context.Context) {
	var parts sync.WaitGroup
	defer parts.Wait()
	filesChanged := make(chan struct{}, 1)
	applied := make(chan struct{}, 1)
	names := func() []string { return slices.Collect(maps.Keys(g.known.Load().peers)) }
	parts.Go(func() { _ = g.directory.Run(ctx) }) // It ends only with ctx or the cluster state, which ends the gateway too.
	parts.Go(func() { roster.WatchFiles(ctx, g.certificateFiles, func() { signal(filesChanged) }) })
	parts.Go(func() { sites.Each(ctx, applied, names, g.followPeer) })
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.known.Load().Outdated:
		case <-filesChanged:
		}
		g.applyPeers()
		signal(applied)
	}
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // A signal is waiting already.
	}
}

func (g *Gateway) followPeer(ctx context.Context, peer string) {
	var stats sync.WaitGroup
	defer stats.Wait()
	stats.Go(func() { g.pollStats(ctx, peer) })
	g.pollViews(ctx, peer)
}

func (g *Gateway) serveMembers(_ context.Context, c *sites.Call) error {
	known := g.known.Load()
	if !isSameHolder(c.From, known.peers[c.From.Name]) { // The mesh gets a change of the peers first.
		return errPeersChanged
	}
	return c.Answer(known.introductionsFor(c.From.Name).value)
}

// sourceOf returns what decides about a peer's introductions, besides the roster.
func (g *Gateway) sourceOf(peer sites.Peer, relations roster.Relations) roster.Source {
	listed := g.directory.Current().Listed
	return roster.Source{
		Name: peer.Name, Key: peer.Key, Introduces: listed.Accepts(peer.Name), IsNamed: slices.Contains(listed.Introducers, peer.Name),
		InUse: slices.Sorted(maps.Keys(relations)), Certificate: peer.PEM,
	}
}

// learningKey changes whenever a peer's introductions with the given digest may have another effect than before.
func (g *Gateway) learningKey(peer sites.Peer, digest string) string {
	r := g.directory.Current().Roster
	return digestOf([]any{
		digest, g.sourceOf(peer, g.lastRelations()), peer.Unaccepted, r.Self.Joined, r.Removed, r.InvitedBy(peer.Name), slices.Sorted(maps.Keys(r.Grants)),
	})
}

// learnMembers fetches a peer's introductions, and stores what the site accepts of them.
func (g *Gateway) learnMembers(ctx context.Context, peer sites.Peer) error {
	if g.reliedOn.Load() == nil {
		return errRelationsUnread
	}
	var in roster.Introductions
	stream, err := g.mesh.Open(ctx, peer.Name, membersKind, nil, &in)
	if err != nil {
		return err
	}
	stream.End()
	relations, err := g.relations(ctx)
	if err != nil {
		return err
	}
	var notices []roster.Notice
	if err := roster.Update(ctx, g.Cluster.Nodes(), func(r *roster.Roster) error {
		listed := g.directory.Current().Listed.Config
		notices = r.Bind(listed, relations) // The cluster state may have been lost since the start.
		notices = append(notices, r.Hear(listed, g.sourceOf(peer, relations), in)...)
		return nil
	}); err != nil {
		g.Log.Warn("cannot store a peer's introductions; retrying", zap.String("site", peer.Name), zap.Error(err))
		return err
	}
	g.announce(peer.Name, notices...)
	for _, n := range notices {
		for _, site := range n.Sites {
			if n.Kind == roster.Introduced && relations.Of(site) != "" {
				g.noteUnaccepted(site)
			}
		}
	}
	return nil
}

// describeSite adds to a report what invitations need, and the peers' grants.
func (g *Gateway) describeSite(r *sitestore.Report) {
	known := g.known.Load()
	if own, err := roster.FirstCertificate(known.toListed.value.Self.Certificate); err == nil {
		r.Fingerprint = sites.Fingerprint(own)
	}
	r.Unaccepted = map[string]string{}
	for name, p := range known.peers {
		if roles := g.lastRelations().Of(name); p.Unaccepted && roles != "" {
			r.Unaccepted[name] = roles
		}
	}
	r.ConfFault = cmp.Or(g.directory.Fault(), known.fault)
	r.Addresses = g.cfg.ownAddresses()
	r.Protocol = multisite.Protocol
	r.Staging = g.staging()
	r.Grants = map[string][]sites.Grant{}
	for name, p := range known.All.Peers {
		if len(p.Grants) > 0 {
			r.Grants[name] = p.Grants
		}
	}
}

func (cfg Config) ownAddresses() (all []string) {
	for _, host := range cfg.ownHosts() {
		all = append(all, net.JoinHostPort(host, strconv.Itoa(cfg.Port)))
	}
	return all
}

// ownHosts returns the names of the site's gateways.
func (cfg Config) ownHosts() []string {
	if len(cfg.Election.Hosts) > 0 {
		return cfg.Election.Hosts
	}
	if bound := net.ParseIP(cfg.peerBind()); bound != nil && !bound.IsUnspecified() {
		return []string{cfg.Bind}
	}
	host, _ := os.Hostname() // An operator can give the address instead.
	if cfg.IsOpenToPeers {   // The site keeps to loopback, and other sites do not reach it by that name.
		return []string{host}
	}
	return []string{cmp.Or(cfg.Streams.Host, host)}
}

func digestOf(value any) string {
	text, _ := json.Marshal(value) // The callers' values are sent as JSON too.
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:12])
}
