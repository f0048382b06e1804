// SPDX-License-Identifier: Apache-2.0

// This file finds entries in the maps and the snapshots of field state.

package inspect

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/entrytext"
	"github.com/gust-stream/gust/internal/state/javavalue"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/extension"
)

func (q *query) selects(f fieldstate.Field) bool { return q.Field == "" || q.Field == f.Path }

// mapOf returns the field with a map's number. The map may have become part of the snapshot since its entry was read.
func (q *query) mapOf(ctx context.Context, task relay.Task, number byte) fieldstate.Field {
	for _, f := range q.catalogOf(ctx, task) {
		if f.Map == number {
			return f
		}
	}
	return fieldstate.Field{Path: fmt.Sprintf("(map %d)", number), Map: number}
}

// getWithCatalogs looks for keys in all selected tasks. The answer has a part for each field state. It fails if none has the selected field.
func (q *query) getWithCatalogs(ctx context.Context, keys [][]byte) (Found, error) {
	isCatalog := func(key []byte) bool { return string(key) == fieldstate.CatalogKey }
	if !slices.ContainsFunc(keys, isCatalog) {
		keys = append(keys, []byte(fieldstate.CatalogKey))
	}
	found, err := Get().Ask(ctx, q.Nimbus, q.Scope, "", GetRequest{Selection: q.Selection, Keys: keys})
	if err != nil {
		return found, err
	}
	q.note(found)
	var paths []string
	for _, part := range found.Parts {
		if part.Encoder != fieldstate.Encoder {
			continue
		}
		if i := slices.IndexFunc(part.Entries, func(e Raw) bool { return isCatalog(e.Key) && len(e.Value) == e.Length }); i >= 0 {
			q.setCatalog(part.Task, part.Entries[i].Value)
		}
		for _, f := range q.catalogOf(ctx, part.Task) {
			paths = append(paths, f.Path)
		}
	}
	switch slices.Sort(paths); {
	case q.err != nil || q.Field == "" || slices.Contains(paths, q.Field) || len(found.Unread) > 0:
		return found, q.err
	case paths == nil:
		return found, relay.Errorf(extension.NotFound, "no selected task keeps any fields, so none has %.200q", q.Field)
	}
	return found, relay.Errorf(extension.NotFound, "no selected task keeps a field %.200q; the kept fields are: %.2000s",
		q.Field, strings.Join(slices.Compact(paths), ", "))
}

// getFromFields looks for a key in the field states among parts. It asks once for each number that a selected map has in some task.
func (q *query) getFromFields(ctx context.Context, parts []Part, key string) {
	asked := map[byte]bool{0: true}
	for _, part := range parts {
		if part.Encoder != fieldstate.Encoder {
			continue
		}
		q.searchSnapshot(ctx, part, key)
		for _, f := range q.catalogOf(ctx, part.Task) {
			if q.selects(f) && !asked[f.Map] && q.err == nil {
				asked[f.Map] = true
				q.getFromMaps(ctx, f.Map, key)
			}
		}
	}
}

func (q *query) getFromMaps(ctx context.Context, number byte, key string) {
	request := GetRequest{Selection: q.Selection}
	codec, _ := entrytext.Codecs(fieldstate.Encoder, q.Keys, q.Values)
	for _, encoded := range entrytext.Keys(key, codec) {
		if len(encoded) < MaxKey {
			request.Keys = append(request.Keys, append([]byte{number}, encoded...))
		}
	}
	var found Found
	if found, q.err = Get().Ask(ctx, q.Nimbus, q.Scope, "", request); q.err != nil {
		return
	}
	q.note(found)
	for _, part := range found.Parts {
		for _, e := range part.Entries {
			if part.Encoder == fieldstate.Encoder {
				q.add(ctx, part, e)
			}
		}
	}
}

// snapshotField is a field of a task's snapshot.
type snapshotField struct {
	path  string
	value any
	// read and length are the bytes of the snapshot that were read, and all of them.
	read, length int
	// problem says why value is nil or only a beginning.
	problem string
}

// readSnapshot returns the selected fields of a task's snapshot.
func (q *query) readSnapshot(ctx context.Context, task relay.Task) (fields []snapshotField) {
	selected := slices.DeleteFunc(slices.Clone(q.catalogOf(ctx, task)), func(f fieldstate.Field) bool { return f.Map != 0 || !q.selects(f) })
	if len(selected) == 0 {
		return nil
	}
	raw := q.startOfSnapshot(ctx, task)
	if len(raw.Value) < raw.Length && q.WholeSnapshots {
		raw, q.err = q.wholeSnapshot(ctx, task)
	}
	decoded, err := entrytext.Codec{Classes: func() javavalue.Classes { return q.classesOf(ctx, task, 0) }}.Parse(raw.Value)
	why := "the snapshot lacks it"
	if len(raw.Value) < raw.Length {
		why = fmt.Sprintf("the snapshot has %d bytes, and only gust state get reads more than %d", raw.Length, len(raw.Value))
	} else if err != nil {
		why = err.Error()
	}
	root, ok := decoded.(*javavalue.Node)
	if !ok {
		root = &javavalue.Node{}
	}
	for _, s := range selected {
		f := snapshotField{path: s.Path, read: len(raw.Value), length: raw.Length}
		i := slices.Index(root.Keys, any(s.Path))
		if i >= 0 {
			f.value = root.Items[i]
		}
		if n, ok := f.value.(*javavalue.Node); i < 0 || ok && n.Partial {
			f.problem = fmt.Sprintf("the field %.200s of %s was not read completely: %s", s.Path, task, why)
		}
		fields = append(fields, f)
	}
	return fields
}

// entry returns the whole field in about limit bytes at most.
func (f snapshotField) entry(part Part, limit int) Entry {
	e := newEntry(part, f.path, entrytext.Show(nil, 1), entrytext.Show(f.value, limit), f.length)
	if e.KeyText, e.Snapshot = "", true; f.problem != "" && f.value == nil {
		e.ValueText, e.Truncated = "...", true
	}
	return e
}

func (q *query) addSnapshot(ctx context.Context, part Part) {
	for _, f := range q.readSnapshot(ctx, part.Task) {
		q.page.Entries = append(q.page.Entries, f.entry(part, ScanValueBytes))
	}
}

// searchSnapshot adds the field whose path is key, and that key's entries in the fields that are maps.
func (q *query) searchSnapshot(ctx context.Context, part Part, key string) {
	quoted := entrytext.Show(key, len(key)).String()
	for _, f := range q.readSnapshot(ctx, part.Task) {
		if f.problem != "" {
			q.page.Unread = append(q.page.Unread, f.problem)
		}
		left := entrytext.GustLimit(f.read)
		if f.path == key {
			q.page.Entries = append(q.page.Entries, f.entry(part, left))
		}
		n, ok := f.value.(*javavalue.Node)
		for i := 0; ok && n.Kind == javavalue.Map && i < len(n.Keys) && left > 0; i++ {
			if shown := entrytext.Show(n.Keys[i], len(quoted)); !shown.Partial && (shown.String() == key || shown.String() == quoted) {
				e := newEntry(part, f.path, shown, entrytext.Show(n.Items[i], left), f.length)
				e.Snapshot, left = true, left-len(e.Value)
				q.page.Entries = append(q.page.Entries, e)
			}
		}
	}
}
