// SPDX-License-Identifier: Apache-2.0

// This file records in the cluster state on which gateway's disk each stream lies, in a site that has standby gateways.
//
// A gateway that lacks some rows of a stream would give new rows the numbers of old ones. The invariant is therefore that only the
// gateway which the ledger names serves a stream, and that a successor names itself only if its mirror is recorded as in sync. On
// any other gateway the stream is listed but unavailable, and its name stays taken, until the stream is handed over (handover.go) or
// removed. Clients retry meanwhile, as they do while a gateway restarts.
//
// The ledger also has the ids of removed streams, so that a gateway which returns does not bring them back. Files that the ledger
// contradicts are never deleted, but renamed by setAside.

package stream

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// maxRemoved limits the ids of removed streams in the ledger.
const maxRemoved = 4 * maxStreams

// ledger is the document in the cluster state.
type ledger struct {
	Streams map[string]location `json:"streams"`
	Removed []string            `json:"removed,omitempty"`
}

// location says where a stream lies, and what the other gateways need to know about it.
type location struct {
	ID         string              `json:"id"`
	Gateway    sitestore.GatewayID `json:"gateway"`
	Definition query.Definition    `json:"definition"`
	// Granted lists the sites that may learn that the stream exists.
	Granted []string `json:"granted,omitempty"`
	// Mirrors names the standbys that have every confirmed row.
	Mirrors *mirror.Holders `json:"mirrors,omitempty"`
}

// SetElected makes the Hub that of an elected gateway. store is the result of During. It must be called before Run.
func (h *Hub) SetElected(store *sitestore.Store, self sitestore.GatewayID) {
	h.store, h.ledger = store, store.StreamLedger(self)
}

// readLedger returns the ledger, after it has set aside the streams on this disk that must not be served. It records the others as
// lying on this disk alone, because they are mirrored again from the start.
func (h *Hub) readLedger(ctx context.Context) (l ledger, _ error) {
	if h.ledger == nil {
		return l, nil
	}
	if err := h.ledger.Read(ctx, &l); err != nil {
		return l, err
	}
	self := h.ledger.Self()
	changed := false
	entries, _ := os.ReadDir(h.cfg.Dir) // load reports an unreadable directory
	for _, e := range entries {
		dir := filepath.Join(h.cfg.Dir, e.Name())
		if strings.HasPrefix(e.Name(), incomingPrefix) {
			_ = os.RemoveAll(dir) // the next start tries again
		}
		if query.CheckName(e.Name()) != nil {
			continue
		}
		t, _ := readTerms(dir) // a damaged stream has no id
		at, recorded := l.Streams[e.Name()]
		current := at.Gateway.Disk == self.Disk || t.ID != "" && at.Mirrors.Has(mirror.LogID(dir), self.Disk)
		switch {
		case recorded && !current, !recorded && mirror.Promoted(dir), t.ID != "" && slices.Contains(l.Removed, t.ID):
			if err := setAside(dir, h.log); err != nil {
				return l, err
			}
		case at.Mirrors != nil:
			at.Gateway = self
			at.Mirrors = nil
			l.Streams[e.Name()] = at
			changed = true
		}
	}
	if !changed {
		return l, nil
	}
	return l, h.ledger.Write(ctx, l)
}

// setAside gives a stream's directory a name that is not valid for a stream. It does nothing if the directory does not exist.
func setAside(dir string, log *zap.Logger) error {
	aside := filepath.Join(filepath.Dir(dir), "_"+filepath.Base(dir)+"."+rand.Text())
	if err := os.Rename(dir, aside); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	log.Warn("set aside the files of a named stream that was removed, replaced or continued on another gateway; delete them if they are not needed",
		zap.String("dir", aside))
	return regularfile.SyncDir(filepath.Dir(dir))
}

// addRecorded adds the streams of the ledger that are not on this disk. The caller holds mu.
func (h *Hub) addRecorded(l ledger) {
	h.removed, h.recorded = l.Removed, nil
	for name, at := range l.Streams {
		if h.streams[name] != nil {
			continue
		}
		o := &ownedStream{site: h.cfg.Site, name: h.cfg.Site + "/" + name, closed: true, elsewhere: &at}
		o.terms = terms{ID: at.ID, Definition: at.Definition}
		o.fault = fmt.Errorf("stream %s lies on the disk of the gateway on %s; start that gateway, or give the stream up with gust stream rm",
			o.name, at.Gateway.Host)
		h.streams[name] = o
	}
}

// unavailableFor returns the error for a site that asks for a stream on another gateway. It is no refusal, so clients retry.
func (o *ownedStream) unavailableFor(site string) error {
	switch {
	case site == o.site:
		return o.fault
	case slices.Contains(o.elsewhere.Granted, site):
		return fmt.Errorf("stream %s is unavailable until another gateway of its site returns", o.name)
	}
	return notGranted(o.name, site)
}

// writeLedger returns when the ledger has the current streams. The caller holds mu.
func (h *Hub) writeLedger(ctx context.Context) error {
	if h.ledger == nil {
		return nil
	}
	l := &ledger{Streams: map[string]location{}, Removed: h.removed}
	for name, o := range h.streams {
		l.Streams[name] = o.location(h.ledger.Self())
	}
	if !reflect.DeepEqual(l, h.recorded) {
		h.recorded = nil // the outcome of a failed write may be unknown
		if err := h.ledger.Write(ctx, l); err != nil {
			return err
		}
		h.recorded = l
	}
	for name, o := range h.streams {
		o.mirrored().Recorded(l.Streams[name].Mirrors)
	}
	return nil
}

func (o *ownedStream) location(self sitestore.GatewayID) location {
	if o.elsewhere != nil {
		return *o.elsewhere
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return location{ID: o.terms.ID, Gateway: self, Definition: o.terms.Definition, Granted: o.terms.readers(), Mirrors: o.mirrored().Claim()}
}

// unregister takes a stream out of the Hub and records its removal, or changes nothing if that fails. The caller holds mu.
func (h *Hub) unregister(ctx context.Context, name string) error {
	o, removed := h.streams[name], h.removed
	delete(h.streams, name)
	if h.ledger != nil {
		h.removed = append(slices.Clone(removed[max(len(removed)-maxRemoved+1, 0):]), o.terms.ID)
	}
	err := h.writeLedger(ctx)
	if err != nil {
		h.streams[name], h.removed = o, removed
	}
	return err
}

// Elsewhere returns, by host, the sorted names of the streams that lie on other gateways of the site. known is false while the
// Hub is not running.
func (h *Hub) Elsewhere() (names map[string][]string, known bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	names = map[string][]string{}
	for name, o := range h.streams {
		if at := o.elsewhere; at != nil {
			names[at.Gateway.Host] = append(names[at.Gateway.Host], name)
		}
	}
	for _, list := range names {
		slices.Sort(list)
	}
	return names, h.streams != nil
}

// Forget removes the streams that lie on the gateway of a host, and returns their sorted names.
func (h *Hub) Forget(ctx context.Context, host string) (names []string, _ error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.streams == nil {
		return nil, errHubStopped
	}
	for name, o := range h.streams {
		if o.elsewhere != nil && o.elsewhere.Gateway.Host == host {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	for i, name := range names {
		if err := h.unregister(ctx, name); err != nil {
			return names[:i], err
		}
	}
	return names, nil
}
