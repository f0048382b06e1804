// SPDX-License-Identifier: Apache-2.0

// This file makes an export. doc.go explains the order of its writes.

package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/state/relay"
)

// cleanupTimeout limits the removal of a failed export's files, which a later export would otherwise remove.
const cleanupTimeout = time.Minute

// ExportOptions are the settings of an export.
type ExportOptions struct {
	Options
	// Full makes the export independent of earlier ones.
	Full bool
	// Keep, if positive, is how many exports of the same source remain afterwards.
	Keep int
	// Sites, if not empty, replaces the sites in which a dataflow has states. It has no duplicates.
	Sites []string
}

// Exported is the result of an export.
type Exported struct {
	Summary
	// Base is the id of the export on which it was built, if any.
	Base   string   `json:"base,omitempty"`
	Pruned []string `json:"pruned,omitempty"`
}

// origin provides the states of an export.
type origin struct {
	relay.CutInfo
	// sites has the site of each state, or is nil if the export covers only the site that was asked.
	sites []string
	read  func(ctx context.Context, state int, yield func(relay.Record) error) error
	close func(context.Context)
}

// Export copies the states of a topology to a store. If the result has an id, the export is complete, and an error is that of pruning.
func Export(ctx context.Context, c relay.Caller, scope relay.Scope, store Store, o ExportOptions) (Exported, error) {
	return export(ctx, store, o, func() (origin, error) { return openOrigin(ctx, c, scope, o) })
}

func export(ctx context.Context, store Store, o ExportOptions, open func() (origin, error)) (result Exported, _ error) {
	release, exclusive, err := lockStore(ctx, store, o.warn)
	if err != nil {
		return result, err
	}
	defer release()
	catalog, err := ReadCatalog(ctx, store)
	if err != nil {
		return result, err
	}
	if err := catalog.unreadable(); err != nil {
		o.warn("no data is deleted while a manifest cannot be read: " + err.Error())
	} else if err := catalog.sweep(ctx, exclusive, nil); err != nil {
		o.warn("cannot delete the files of an interrupted export: " + err.Error())
	}
	from, err := open()
	if err != nil {
		return result, err
	}
	m, out := plan(catalog, from.CutInfo, o)
	for i, site := range from.sites {
		m.States[i].Site = site
	}
	err = out.writeParts(ctx, m, from, o.Options)
	from.close(ctx)
	if err == nil {
		err = out.publish(ctx, m)
	}
	if err != nil {
		if failed := out.withdraw(ctx); failed != nil {
			o.warn("cannot delete the files of the failed export; a later export will: " + failed.Error())
		}
		return result, err
	}
	for _, line := range m.Incomplete() {
		o.warn(line)
	}
	if result.Summary = m.Summary(); out.base != nil {
		result.Base = out.base.ID
	}
	if o.Keep > 0 {
		if result.Pruned, err = prune(ctx, store, m, o.Keep, exclusive); err != nil {
			return result, fmt.Errorf("export %s is complete, but the deletion of older ones has failed: %w", m.ID, err)
		}
	}
	return result, nil
}

// plan returns the manifest of a new export, still without locations, and chooses its base.
func plan(catalog *Catalog, cut relay.CutInfo, o ExportOptions) (*Manifest, *output) {
	m := &Manifest{
		Topology: cut.Scope.Topology, Owner: cut.Scope.Owner, Site: cut.Site, Time: time.Now().UTC().Truncate(time.Millisecond),
		Checkpointed: cut.Checkpointed, Parts: map[string]Part{},
	}
	for _, s := range cut.States {
		m.States = append(m.States, State{
			Definition: s.Definition, Routing: s.Routing, Basis: s.Basis, Gaps: s.Gaps, Progress: s.Progress, Entries: s.Entries, Bytes: s.Bytes,
		})
	}
	latest := ""
	if n := len(catalog.Exports); n > 0 {
		latest = catalog.Exports[n-1].ID
	}
	m.ID = newID(m.Time, latest)
	out := &output{store: catalog.store, id: m.ID, warn: o.warn, parts: m.Parts}
	if earlier := catalog.of(m.Source); len(earlier) > 0 && !o.Full {
		base := earlier[len(earlier)-1]
		if err := catalog.CheckParts(base); err != nil {
			o.warn("export " + base.ID + " cannot be used, so the new export is a full one: " + err.Error())
		} else {
			out.base = base
		}
	}
	return m, out
}

// writeParts writes all states, and enters their locations in the manifest.
func (o *output) writeParts(ctx context.Context, m *Manifest, from origin, options Options) error {
	previous := map[relay.Task]*State{}
	if o.base != nil {
		for i := range o.base.States {
			previous[relay.TaskOf(o.base.States[i].Definition.Name)] = &o.base.States[i]
		}
	}
	count := options.meter(m.States)
	uploads, uploading := errgroup.WithContext(ctx)
	uploads.SetLimit(workers)
	o.uploads = uploads
	err := inParallel(uploading, len(m.States), func(ctx context.Context, next func() (int, bool)) (err error) {
		w := &writer{output: o, old: reader{store: o.store, manifest: o.base}}
		for i, ok := next(); ok; i, ok = next() {
			s := &m.States[i]
			s.Index, err = w.state(uploading, previous[relay.TaskOf(s.Definition.Name)], func(yield func(relay.Record) error) error {
				return from.read(ctx, i, func(r relay.Record) error { return cmp.Or(count(ctx, r), yield(r)) })
			})
			if err != nil {
				return err
			}
		}
		o.flush(uploading, &w.data)
		o.flush(uploading, &w.indexes)
		return nil
	})
	return cmp.Or(uploads.Wait(), err) // A failed upload cancels the readers, so its error is the cause.
}

// publish writes the manifest, and then checks that no pruning has interfered.
func (o *output) publish(ctx context.Context, m *Manifest) error {
	text, err := encodeManifest(m)
	if err == nil {
		err = o.store.Put(ctx, m.ID+manifestSuffix, text)
	}
	if err != nil {
		return err
	}
	files, err := o.store.List(ctx)
	if err != nil {
		return err
	}
	if o.base != nil && files[o.base.ID+manifestSuffix] == 0 {
		return errors.New("export " + o.base.ID + ", on which this one was built, has been deleted meanwhile; export again")
	}
	return (&Catalog{files: files}).CheckParts(m)
}

// withdraw deletes the files of a failed export, even if ctx has ended.
func (o *output) withdraw(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	if err := o.store.Delete(ctx, o.id+manifestSuffix); err != nil {
		return err
	}
	catalog, err := ReadCatalog(ctx, o.store) // Another export may have seen the manifest, and built on it.
	if err != nil {
		return err
	}
	own := map[string]bool{}
	for number := range o.numbers.Load() {
		own[partName(o.id, number+1)] = true
	}
	return catalog.deleteUnused(ctx, func(name, _ string) bool { return own[name] })
}
