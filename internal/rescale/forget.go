// SPDX-License-Identifier: Apache-2.0

// This file removes a key or whole fields from a bolt's field state. The other entries stay with their tasks.

package rescale

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gust-stream/gust/internal/format/fieldstate"
)

// Removal says what to remove from the field state of a bolt.
type Removal struct {
	Bolt   string
	Fields []string
	// Keys are the encodings of one key. If it is nil, the fields are removed as a whole.
	Keys [][]byte
	// Task is the index of the only task to change, or -1.
	Task int32
}

// edit is a Removal for one task.
type edit struct {
	// keys are the stored keys to remove, and prefixes the beginnings of further ones.
	keys, prefixes []string
	// catalog replaces the task's catalog, unless it is nil.
	catalog []byte
}

// editFor returns the edit for a task that has some fields.
func (m *Removal) editFor(fields []fieldstate.Field) (e edit, _ error) {
	var inSnapshot []string
	for _, f := range fields {
		if f.Map == 0 {
			inSnapshot = append(inSnapshot, f.Path)
		}
	}
	unnamed := func(path string) bool { return !slices.Contains(m.Fields, path) }
	for _, path := range m.Fields {
		i := slices.IndexFunc(fields, func(f fieldstate.Field) bool { return f.Path == path })
		if i < 0 {
			return e, fmt.Errorf("it keeps no field %.200q; the kept fields are: %.2000s", path, pathsOf(fields))
		}
		number := string([]byte{fields[i].Map})
		switch {
		case fields[i].Map == 0 && (m.Keys != nil || slices.ContainsFunc(inSnapshot, unnamed)):
			return e, fmt.Errorf("the field %.200s is part of a snapshot, which can be removed only as a whole; give no key, and: --field %.2000s",
				path, strings.Join(inSnapshot, " --field "))
		case fields[i].Map == 0:
			e.prefixes = append(e.prefixes, fieldstate.SnapshotKey, fieldstate.PiecePrefix, fieldstate.LinksKey, fieldstate.ClassesKey(0))
		case m.Keys == nil:
			e.prefixes = append(e.prefixes, number, fieldstate.ClassesPrefix+number, fieldstate.SizePrefix+number, fieldstate.KeyFormsPrefix+number)
		default: // A task counts the entries of a map whose size is missing.
			e.prefixes = append(e.prefixes, fieldstate.SizePrefix+number)
			for _, key := range m.Keys {
				e.keys = append(e.keys, number+string(key))
			}
		}
	}
	if m.Keys == nil {
		kept := slices.DeleteFunc(slices.Clone(fields), func(f fieldstate.Field) bool { return !unnamed(f.Path) })
		e.catalog = append([]byte{}, fieldstate.FormatCatalog(kept)...)
	}
	return e, nil
}

func pathsOf(fields []fieldstate.Field) string {
	var paths []string
	for _, f := range fields {
		paths = append(paths, f.Path)
	}
	return strings.Join(paths, ", ")
}

// apply wraps the reading of a task, and counts the removed entries of the bolt's own. A snapshot counts as one.
func (e edit) apply(read reading, removed *atomic.Uint64) reading {
	return func(yield func(key, value []byte) error) ([]byte, error) {
		return read(func(key, value []byte) error {
			if string(key) == fieldstate.CatalogKey && e.catalog != nil {
				return yield(key, e.catalog)
			}
			begins := func(prefix string) bool { return bytes.HasPrefix(key, []byte(prefix)) }
			if !slices.Contains(e.keys, string(key)) && !slices.ContainsFunc(e.prefixes, begins) {
				return yield(key, value)
			}
			if !fieldstate.IsRecord(key) || string(key) == fieldstate.SnapshotKey {
				removed.Add(1)
			}
			return nil
		})
	}
}

// planRemoval plans the change of one bolt's states. There is none if they lack the key.
func (r *run) planRemoval(ctx context.Context) ([]*change, error) {
	m := r.Removal
	component := m.Bolt + fieldstate.Suffix
	if !slices.Contains(componentsOf(r.old.states), component) {
		return nil, fmt.Errorf("no bolt %q has field state; gust state ls lists the states, and gust state rm --all-machines removes one of any kind", m.Bolt)
	}
	c, err := r.newChange(component, 0)
	if err != nil {
		return nil, err
	}
	if m.Task >= c.From {
		return nil, c.refuse(fmt.Errorf("its tasks have the indexes 0 to %d", c.From-1))
	}
	edits := make([]edit, c.From)
	err = r.old.each(ctx, c, func(_ context.Context, task int, read reading) (err error) {
		if m.Task < 0 || int(m.Task) == task {
			edits[task], err = m.readEdit(read)
		}
		return err
	})
	if err != nil {
		return nil, c.refuse(err)
	}
	var removed atomic.Uint64
	err = r.old.each(ctx, c, func(_ context.Context, task int, read reading) error {
		_, err := edits[task].apply(read, &removed)(func(_, _ []byte) error { return nil })
		return err
	})
	c.Removed = removed.Load()
	c.edited = c.Removed > 0 || m.Keys == nil
	c.fill = func(ctx context.Context, to *newStates) (uint64, error) {
		var entries atomic.Uint64
		stay := func(task int, _ []byte) (int, error) { return task, nil }
		err := r.old.each(ctx, c, func(ctx context.Context, task int, read reading) error {
			n, err := r.route(ctx, stay, task, edits[task].apply(read, new(atomic.Uint64)), to)
			entries.Add(n)
			return err
		})
		return entries.Load(), err
	}
	return []*change{c}, err
}

// readEdit finds a task's catalog, and returns its edit. A task that has never committed needs none.
func (m *Removal) readEdit(read reading) (edit, error) {
	var catalog []byte
	_, err := read(func(key, value []byte) error {
		if string(key) == fieldstate.CatalogKey {
			catalog = bytes.Clone(value)
		}
		return nil
	})
	if err != nil || len(catalog) == 0 {
		return edit{}, err
	}
	fields, err := fieldstate.ParseCatalog(catalog)
	if err != nil {
		return edit{}, err
	}
	return m.editFor(fields)
}
