// SPDX-License-Identifier: Apache-2.0

// This file lists the exports in a store, and chooses one.

package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/stateapi"
)

const (
	// dataflowTxBits is the number of low bits of a dataflow's transaction id that are not the checkpoint's number.
	dataflowTxBits = 28
	// catalogTries is how often a store is listed while its manifests are being deleted.
	catalogTries = 5
)

// Entry is an export in a store. Either Manifest or Err is set.
type Entry struct {
	ID       string
	Manifest *Manifest
	Err      error
}

// Catalog is the content of a store.
type Catalog struct {
	// Exports are sorted from the oldest to the newest.
	Exports []Entry

	store Store
	files map[string]int64
}

// ReadCatalog reads all manifests of a store. If a pruning deletes one meanwhile, it begins again. It cannot just leave that one out,
// because the listing may also lack the export that has replaced it and that needs its parts.
func ReadCatalog(ctx context.Context, store Store) (*Catalog, error) {
	for try := 1; ; try++ {
		c, err := readCatalog(ctx, store)
		if err != nil || try == catalogTries || !errors.Is(c.unreadable(), fs.ErrNotExist) {
			return c, err
		}
	}
}

func readCatalog(ctx context.Context, store Store) (*Catalog, error) {
	files, err := store.List(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the exports: %w", err)
	}
	c := &Catalog{store: store, files: files}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if id, suffix, _ := parseName(name); suffix == manifestSuffix {
			c.Exports = append(c.Exports, Entry{ID: id})
		}
	}
	var group errgroup.Group
	group.SetLimit(workers)
	for i := range c.Exports {
		group.Go(func() error {
			e := &c.Exports[i]
			if e.Manifest, e.Err = c.readManifest(ctx, e.ID); e.Err != nil {
				e.Err = fmt.Errorf("%s%s: %w", e.ID, manifestSuffix, e.Err)
			}
			return ctx.Err()
		})
	}
	return c, group.Wait()
}

func (c *Catalog) readManifest(ctx context.Context, id string) (*Manifest, error) {
	size := c.files[id+manifestSuffix]
	if size <= 0 || size > maxManifest {
		return nil, fmt.Errorf("%w: it has %d bytes", ErrDamaged, size)
	}
	text := make([]byte, size)
	if err := c.store.ReadAt(ctx, id+manifestSuffix, text, 0); err != nil {
		return nil, err
	}
	m, err := decodeManifest(text)
	if err == nil && m.ID != id {
		return nil, fmt.Errorf("%w: it is the manifest of %.100q", ErrDamaged, m.ID)
	}
	return m, err
}

// CheckParts returns an error unless all parts of an export exist, have their sizes and can be read.
func (c *Catalog) CheckParts(m *Manifest) error {
	archive, _ := c.store.(interface{ Archived(name string) bool })
	for _, name := range slices.Sorted(maps.Keys(m.Parts)) {
		switch size, ok := c.files[name]; {
		case !ok:
			return fmt.Errorf("%w: %s is missing", ErrDamaged, name)
		case size != m.Parts[name].Size:
			return fmt.Errorf("%w: %s has %d bytes instead of %d", ErrDamaged, name, size, m.Parts[name].Size)
		case archive != nil && archive.Archived(name):
			return fmt.Errorf("%s is in an archive storage class; restore the files first, as with aws s3api restore-object", name)
		}
	}
	return nil
}

// Choose returns the export with an id. If id is "", it returns the newest export, provided that all are of one source or that only one
// source has the topology's name. It never falls back to an older export because a newer one is unreadable.
func (c *Catalog) Choose(id, topology string) (*Manifest, error) {
	candidates := c.Exports
	only := func(wanted func(Entry) bool) []Entry {
		return slices.DeleteFunc(slices.Clone(candidates), func(e Entry) bool { return !wanted(e) })
	}
	if id != "" {
		candidates = only(func(e Entry) bool { return e.ID == strings.TrimSuffix(id, manifestSuffix) })
	} else if len(only(func(e Entry) bool { return e.Err == nil && e.Manifest.Topology == topology })) > 0 {
		candidates = only(func(e Entry) bool { return e.Err != nil || e.Manifest.Topology == topology })
	}
	if len(candidates) == 0 {
		return nil, fmt.Errorf("%s has no %s", c.store, strings.TrimSpace("export "+id))
	}
	newest := candidates[len(candidates)-1]
	if newest.Err != nil && id == "" && len(candidates) > 1 {
		return nil, fmt.Errorf("%w; choose an older export with --export, as gust state exports lists them", newest.Err)
	}
	if newest.Err != nil {
		return nil, newest.Err
	}
	if slices.ContainsFunc(candidates, func(e Entry) bool { return e.Err == nil && e.Manifest.Source != newest.Manifest.Source }) {
		return nil, fmt.Errorf("%s has exports of several topologies, owners or sites; choose one with --export, as gust state exports lists them", c.store)
	}
	if err := c.CheckParts(newest.Manifest); err != nil {
		return nil, fmt.Errorf("export %s: %w", newest.ID, err)
	}
	return newest.Manifest, nil
}

// of returns the readable exports of a source, from the oldest to the newest.
func (c *Catalog) of(source Source) (all []*Manifest) {
	for _, e := range c.Exports {
		if e.Err == nil && e.Manifest.Source == source {
			all = append(all, e.Manifest)
		}
	}
	return all
}

// unreadable joins the errors of the manifests that cannot be read.
func (c *Catalog) unreadable() (err error) {
	for _, e := range c.Exports {
		err = errors.Join(err, e.Err)
	}
	return err
}

// Summary describes an export to users.
type Summary struct {
	ID string `json:"id"`
	Source
	Time time.Time `json:"time,omitzero"`
	// Sites is set for an export of several sites.
	Sites []string `json:"sites,omitempty"`
	// Checkpoint is the number of the checkpoint that all tasks have committed, if they have one in common.
	Checkpoint *int64 `json:"checkpoint,omitempty"`
	States     int    `json:"states"`
	Entries    uint64 `json:"entries"`
	// Bytes is what an import reads, and Added is the size of the parts that this export has written.
	Bytes int64 `json:"bytes"`
	Added int64 `json:"added"`
	// Problem says why the export cannot be imported.
	Problem string `json:"problem,omitempty"`
}

// Summary describes the export.
func (m *Manifest) Summary() Summary {
	s := Summary{ID: m.ID, Source: m.Source, Time: m.Time, Sites: m.Sites(), States: len(m.States)}
	for _, state := range m.States {
		s.Entries += state.Entries
		if state.Committed == nil || !m.Checkpointed || s.Sites != nil {
			continue
		}
		n := *state.Committed
		if state.Definition.Encoder == stateapi.DataflowEncoder {
			n >>= dataflowTxBits
		}
		if s.Checkpoint == nil || n > *s.Checkpoint {
			s.Checkpoint = &n
		}
	}
	for name, part := range m.Parts {
		if s.Bytes += part.Used; strings.HasPrefix(name, m.ID) {
			s.Added += part.Size
		}
	}
	return s
}

// Incomplete describes the components of which the export lacks tasks, as when they run in another site or have never opened their state.
func (m *Manifest) Incomplete() (lines []string) {
	have, want := map[string]int32{}, map[string]int32{}
	for _, s := range m.States {
		have[s.Definition.Component]++
		want[s.Definition.Component] = s.Definition.Tasks
	}
	for _, component := range slices.Sorted(maps.Keys(have)) {
		if have[component] < want[component] {
			lines = append(lines, fmt.Sprintf("the export has only %d of the %d tasks of %s; the others had no state in that site",
				have[component], want[component], component))
		}
	}
	return lines
}
