// SPDX-License-Identifier: Apache-2.0

// This file manages a stream that this site owns: its definition, grants and subscribers, and the file that stores them.

package stream

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"
	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/localstate"
)

const (
	termsFile = "terms"
	// termsVersion is the format version of that file, and also of the batches in the journal beside it.
	termsVersion = 1
)

// terms is a stream's durable metadata. Its file consists of a line with the XXH64 of the rest in hexadecimal, followed by
// JSON.
type terms struct {
	Version     int                 `json:"version"`
	ID          string              `json:"id"`
	Definition  query.Definition    `json:"definition"`
	Counts      query.Counts        `json:"counts"`
	Grants      []*grant            `json:"grants"`
	Subscribers []*query.Subscriber `json:"subscribers"`
}

// grant is replaced rather than modified, so a subscription can compare pointers to see whether its grant is still in
// force.
type grant struct {
	query.Grant
	// Key is the Holder.Key of the site, or "" until that is an accepted peer.
	Key   string        `json:"key,omitempty"`
	limit *rate.Limiter // created on first use; the stream's mu guards it
}

func checkLine(text []byte) []byte { return fmt.Appendf(nil, "%016x\n", xxhash.Sum64(text)) }

func (t terms) encode() []byte {
	text, _ := json.Marshal(t) // Everything in it was decoded from JSON, or is a string or an integer.
	return append(checkLine(text), text...)
}

func (t terms) write(dir string) error {
	return localstate.WriteFile(filepath.Join(dir, termsFile), t.encode(), 0o600)
}

func readTerms(dir string) (t terms, err error) {
	path := filepath.Join(dir, termsFile)
	whole, err := regularfile.ReadFile(path)
	if err != nil {
		return t, err
	}
	_, text, _ := bytes.Cut(whole, []byte("\n"))
	intact := bytes.HasPrefix(whole, checkLine(text)) && json.Unmarshal(text, &t) == nil
	if t.Version > termsVersion {
		return terms{}, fmt.Errorf("%s is of version %d, but this gust supports only version %d", path, t.Version, termsVersion)
	}
	if !intact || t.Definition.Check() != nil || slices.Contains(t.Grants, nil) || slices.Contains(t.Subscribers, nil) {
		return terms{}, fmt.Errorf("%s is damaged", path)
	}
	t.Subscribers = slices.DeleteFunc(t.Subscribers, func(s *query.Subscriber) bool { return s.Name == "" })
	for _, s := range t.Subscribers {
		s.Connections = 0
	}
	return t, nil
}

// ownedStream is a stream that this site owns. If it could not be opened, fault is set. It then has no row log and no
// grants, and can only be removed.
type ownedStream struct {
	site, name, dir string
	fault           error
	rowLog          *rowLog
	// elsewhere is set, together with fault, if the stream lies on another gateway of the site.
	elsewhere *location
	// stored is the encoded metadata as it was last written.
	stored atomic.Pointer[[]byte]

	// mu guards the fields below, except terms.ID and terms.Definition, which never change. It is held while the file is
	// written.
	mu            sync.Mutex
	terms         terms
	dirty, closed bool
}

func openOwned(ctx context.Context, site, dir string, log *zap.Logger) *ownedStream {
	o := &ownedStream{site: site, name: site + "/" + filepath.Base(dir), dir: dir}
	o.terms, o.fault = readTerms(dir)
	if o.fault == nil {
		o.rowLog, o.fault = openRowLog(ctx, dir, o.terms.Definition, log.With(zap.String("stream", o.name)))
	}
	if o.fault != nil {
		o.terms, o.closed = terms{}, true
	}
	o.stored.Store(new(o.terms.encode()))
	return o
}

// store writes the metadata with the given grants and subscribers, which take effect only if the write succeeds. The caller
// holds mu.
func (o *ownedStream) store(grants []*grant, subscribers []*query.Subscriber) error {
	if o.closed {
		return errClosed
	}
	next := o.terms
	next.Grants, next.Subscribers = grants, subscribers
	if err := next.write(o.dir); err != nil {
		return err
	}
	o.stored.Store(new(next.encode()))
	o.mirrored().Wake()
	o.terms.Grants, o.terms.Subscribers = grants, subscribers
	o.dirty = false
	return nil
}

// save writes the counters and the subscribers' positions if they have changed. After a crash, stale positions cause rows
// to be delivered twice, but lose none.
func (o *ownedStream) save() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.dirty || o.closed {
		return nil
	}
	return o.store(o.terms.Grants, o.terms.Subscribers)
}

func (o *ownedStream) close(ctx context.Context) error {
	if o.fault != nil {
		return nil //nolint:nilerr // it was never opened
	}
	o.mu.Lock()
	o.closed = true
	o.mu.Unlock()
	return o.rowLog.close(ctx)
}

func (o *ownedStream) grantsExcept(site string) []*grant {
	return slices.DeleteFunc(slices.Clone(o.terms.Grants), func(g *grant) bool { return g.Site == site })
}

func (o *ownedStream) grant(g query.Grant, key string) error {
	if err := errors.Join(sites.CheckName(g.Site), g.Check(o.terms.Definition.Schema)); err != nil {
		return refusedError{err}
	}
	if g.Site == o.site {
		return refusef("site %s needs no grant for its own streams", o.site)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.store(append(o.grantsExcept(g.Site), &grant{Grant: g, Key: key}), o.terms.Subscribers)
}

func (o *ownedStream) revoke(site string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	left := o.grantsExcept(site)
	if len(left) == len(o.terms.Grants) {
		return refusef("site %q has no grant for %s", site, o.name)
	}
	// Revoke in memory first, so that a full disk cannot keep the grant in force.
	o.terms.Grants, o.dirty = left, true
	if err := o.store(left, o.terms.Subscribers); err != nil {
		return fmt.Errorf("the grant is revoked, but a restart would restore it until the revocation can be saved: %w", err)
	}
	return nil
}

// notGranted returns the same refusal whether or not the stream exists, so that other sites cannot discover stream names.
func notGranted(name, site string) error {
	return refusef("no stream %.100s is granted to site %s", name, site)
}

// grantOf returns the grant that is in force for a site, or nil for the owner, which needs none. The caller holds mu.
func (o *ownedStream) grantOf(site string) (*grant, error) {
	if site == o.site {
		return nil, nil
	}
	for _, g := range o.terms.Grants {
		if g.Site == site && g.Holds(time.Now()) {
			return g, nil
		}
	}
	return nil, notGranted(o.name, site)
}

// status returns what a site may know about the stream. Another site sees only its granted fields, its own grant and its
// own subscribers.
func (o *ownedStream) status(site string) (s query.Status, granted bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	own, err := o.grantOf(site)
	if err != nil {
		return s, false
	}
	s = query.Status{
		Name:        o.name,
		Definition:  o.terms.Definition,
		Counts:      o.terms.Counts,
		Grants:      []query.Grant{},
		Subscribers: []query.Subscriber{},
	}
	if o.fault != nil {
		s.Fault = o.fault.Error()
		return s, true
	}
	e := o.rowLog.extent()
	s.Published, s.Retained = e.end, e.end-e.first
	var theirs query.Counts
	for _, sub := range o.terms.Subscribers {
		if own == nil || sub.Site == site {
			s.Subscribers = append(s.Subscribers, *sub)
			theirs.Add(sub.Counts)
		}
	}
	for _, g := range o.terms.Grants {
		if own == nil || g == own {
			s.Grants = append(s.Grants, g.Grant)
		}
	}
	if own != nil {
		s.Definition = query.Definition{Schema: s.Schema.Only(own.Fields)}
		s.Counts = theirs
	}
	return s, true
}
