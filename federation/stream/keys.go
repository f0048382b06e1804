// SPDX-License-Identifier: Apache-2.0

// This file binds each grant to the key of its site, so that it does not pass to the next holder of the name.

package stream

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/stream/query"
)

// Holder describes who has the name of a site. It is zero if nothing is known of the name.
type Holder struct {
	// Key identifies an accepted peer. IsListed is set if the configuration has its certificate, which the operator may replace.
	Key      string
	IsListed bool
	// IsUnaccepted is set for any other peer, and WasRemoved for a site that has been taken out.
	IsUnaccepted, WasRemoved bool
}

// Peers connects a Hub with the site's peers.
type Peers interface {
	Holder(site string) Holder
	// Revoked reports that a grant has ended, because its site was removed or another has the name.
	Revoked(stream, site string)
}

// SetPeers must be called before Run.
func (h *Hub) SetPeers(peers Peers) { h.peers = peers }

// OnSubscribe sets a function that is called before a subscription is forwarded to another site. If the function fails, the subscriber
// has to try again. OnSubscribe must be called before Run.
func (h *Hub) OnSubscribe(record func(ctx context.Context, site string) error) {
	h.onSubscribe = record
}

// KeyFor returns the key that a grant has from now on, given the one that it had, and whether the grant stays. A site that is merely
// missing, as after the loss of the cluster state, keeps its grant.
func (now Holder) KeyFor(granted string) (key string, stays bool) {
	switch {
	case granted == "":
		return now.Key, true
	case now.WasRemoved:
		return "", false
	case now.Key == "":
		return granted, true
	}
	return now.Key, now.IsListed || now.Key == granted
}

func (h *Hub) grant(o *ownedStream, g query.Grant) error {
	var holder Holder
	if h.peers != nil {
		holder = h.peers.Holder(g.Site)
	}
	if holder.IsUnaccepted {
		return refusedError{sites.NotAccepted(h.cfg.Site, g.Site)}
	}
	return o.grant(g, holder.Key)
}

// bindGrants brings the grants up to date with the peers. It runs before each request of another site, and periodically. The next save
// stores the result.
func (h *Hub) bindGrants() {
	if h.peers == nil {
		return
	}
	for _, o := range h.all() {
		for _, site := range o.bindGrants(h.peers.Holder) {
			h.peers.Revoked(o.name, site)
		}
	}
}

func (o *ownedStream) bindGrants(holderOf func(site string) Holder) (revoked []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, g := range o.terms.Grants {
		key, stays := holderOf(g.Site).KeyFor(g.Key)
		if !stays {
			o.terms.Grants = o.grantsExcept(g.Site)
			o.dirty = true
			revoked = append(revoked, g.Site)
		} else if key != g.Key {
			g.Key = key // A subscription does not depend on it.
			o.dirty = true
		}
	}
	return revoked
}

// Readers returns, by the name of each stream, the sites that have a grant for it. It also works while the Hub is not running.
func (h *Hub) Readers(ctx context.Context) (map[string][]string, error) {
	h.mu.Lock()
	isRunning := h.streams != nil
	h.mu.Unlock()
	if !isRunning {
		return h.storedReaders(ctx)
	}
	readers := map[string][]string{}
	for _, o := range h.all() {
		if o.elsewhere != nil {
			readers[o.name] = o.elsewhere.Granted
			continue
		}
		o.mu.Lock()
		readers[o.name] = o.terms.readers()
		o.mu.Unlock()
	}
	return readers, nil
}

func (t terms) readers() (names []string) {
	for _, g := range t.Grants {
		names = append(names, g.Site)
	}
	return names
}

func (h *Hub) storedReaders(ctx context.Context) (map[string][]string, error) {
	var recorded ledger
	if h.ledger != nil {
		if err := h.ledger.Read(ctx, &recorded); err != nil {
			return nil, err
		}
	}
	entries, err := os.ReadDir(h.cfg.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	readers := map[string][]string{}
	for _, e := range entries {
		if query.CheckName(e.Name()) == nil {
			t, _ := readTerms(filepath.Join(h.cfg.Dir, e.Name())) // A damaged stream has no grants.
			readers[h.cfg.Site+"/"+e.Name()] = t.readers()
		}
	}
	for name, at := range recorded.Streams {
		readers[h.cfg.Site+"/"+name] = append(readers[h.cfg.Site+"/"+name], at.Granted...)
	}
	return readers, nil
}
