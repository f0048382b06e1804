// SPDX-License-Identifier: Apache-2.0

// This file is one stream of this site: its definition, grants and subscribers, and the file that has them.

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
	"time"

	"github.com/cespare/xxhash/v2"
	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/regular"
	"github.com/gust-stream/gust/localstate"
)

const (
	termsFile = "terms"
	// termsVersion is also that of the batches in the journal beside it.
	termsVersion = 1
)

// terms are what outlives the gateway beside the rows. Their file has a line with the XXH64 of the rest in hex, then JSON.
type terms struct {
	Version     int                 `json:"version"`
	ID          string              `json:"id"`
	Definition  query.Definition    `json:"definition"`
	Counts      query.Counts        `json:"counts"`
	Grants      []*grant            `json:"grants"`
	Subscribers []*query.Subscriber `json:"subscribers"`
}

// grant is replaced and never changed, so a subscription knows by the pointer that its own still stands.
type grant struct {
	query.Grant
	limit *rate.Limiter // made at its first use
}

func checkLine(text []byte) []byte { return fmt.Appendf(nil, "%016x\n", xxhash.Sum64(text)) }

func (t terms) write(dir string) error {
	text, err := json.Marshal(t)
	if err != nil {
		return err
	}
	return localstate.WriteFile(filepath.Join(dir, termsFile), append(checkLine(text), text...), 0o600)
}

func readTerms(dir string) (t terms, err error) {
	path := filepath.Join(dir, termsFile)
	whole, err := regular.ReadFile(path)
	if err != nil {
		return t, err
	}
	_, text, _ := bytes.Cut(whole, []byte("\n"))
	intact := bytes.HasPrefix(whole, checkLine(text)) && json.Unmarshal(text, &t) == nil
	if t.Version > termsVersion {
		return terms{}, fmt.Errorf("%s is of version %d, this gust knows %d", path, t.Version, termsVersion)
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

// owned is a stream of this site. One with a fault has no tail and no grants, and can only be removed.
type owned struct {
	site, name, dir string
	fault           error
	tail            *tail

	mu            sync.Mutex // guards all below but ID and Definition, which never change; held while the file is written
	terms         terms
	dirty, closed bool
}

func openOwned(ctx context.Context, site, dir string, log *zap.Logger) *owned {
	o := &owned{site: site, name: site + "/" + filepath.Base(dir), dir: dir}
	if o.terms, o.fault = readTerms(dir); o.fault == nil {
		o.tail, o.fault = openTail(ctx, dir, o.terms.Definition, log.With(zap.String("stream", o.name)))
	}
	if o.fault != nil {
		o.terms, o.closed = terms{}, true
	}
	return o
}

// store writes the terms with these grants and subscribers, which count if that worked. The caller holds mu.
func (o *owned) store(grants []*grant, subscribers []*query.Subscriber) error {
	if o.closed {
		return errClosed
	}
	next := o.terms
	next.Grants, next.Subscribers = grants, subscribers
	if err := next.write(o.dir); err != nil {
		return err
	}
	o.terms.Grants, o.terms.Subscribers, o.dirty = grants, subscribers, false
	return nil
}

// save writes counts and positions. Older ones make rows come twice, and lose none.
func (o *owned) save() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.dirty || o.closed {
		return nil
	}
	return o.store(o.terms.Grants, o.terms.Subscribers)
}

func (o *owned) close(ctx context.Context) error {
	if o.fault != nil {
		return nil //nolint:nilerr // it was never opened
	}
	o.mu.Lock()
	o.closed = true
	o.mu.Unlock()
	return o.tail.close(ctx)
}

func (o *owned) grantsBut(site string) []*grant {
	return slices.DeleteFunc(slices.Clone(o.terms.Grants), func(g *grant) bool { return g.Site == site })
}

func (o *owned) grant(g query.Grant) error {
	if err := errors.Join(sites.CheckName(g.Site), g.Check(o.terms.Definition.Schema)); err != nil {
		return refusedError{err}
	}
	if g.Site == o.site {
		return refusef("site %s needs no grant for its own streams", o.site)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.store(append(o.grantsBut(g.Site), &grant{Grant: g}), o.terms.Subscribers)
}

func (o *owned) revoke(site string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	left := o.grantsBut(site)
	if len(left) == len(o.terms.Grants) {
		return refusef("site %q has no grant for %s", site, o.name)
	}
	o.terms.Grants, o.dirty = left, true // a full disk must not keep the door open
	if err := o.store(left, o.terms.Subscribers); err != nil {
		return fmt.Errorf("the grant has ended, but a restart brings it back until this is cured: %w", err)
	}
	return nil
}

// notGranted is the same for a stream that is there and one that is not.
func notGranted(name, site string) error {
	return refusef("no stream %.100s is granted to site %s", name, site)
}

// grantOf is the one that holds for a site, nil for the owner. The caller holds mu.
func (o *owned) grantOf(site string) (*grant, error) {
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

// status is what a site may know of the stream: another one sees only its own fields, grant and subscribers.
func (o *owned) status(site string) (s query.Status, granted bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	own, err := o.grantOf(site)
	if err != nil {
		return s, false
	}
	s = query.Status{Name: o.name, Definition: o.terms.Definition, Counts: o.terms.Counts, Grants: []query.Grant{}, Subscribers: []query.Subscriber{}}
	if o.fault != nil {
		s.Fault = o.fault.Error()
		return s, true
	}
	e := o.tail.extent()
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
		s.Definition, s.Counts = query.Definition{Schema: s.Schema.Only(own.Fields)}, theirs
	}
	return s, true
}
