// SPDX-License-Identifier: Apache-2.0

// This file reads entries through Nimbus and decodes them, for the commands and the REST API.

package inspect

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/entrytext"
	"github.com/gust-stream/gust/internal/state/javavalue"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/thrift/extension"
)

// Entry is a decoded entry. Key and Value are JSON values, and the texts are the same as one printable line each.
type Entry struct {
	Component   string           `json:"component"`
	Task        int32            `json:"task"`
	Key         json.RawMessage  `json:"key"`
	Value       json.RawMessage  `json:"value"`
	KeyText     string           `json:"key_text"`
	ValueText   string           `json:"value_text"`
	KeyFormat   entrytext.Format `json:"key_format"`
	ValueFormat entrytext.Format `json:"value_format"`
	// ValueBytes is the stored length. Truncated is set if Value shows only the beginning.
	ValueBytes int  `json:"value_bytes"`
	Truncated  bool `json:"truncated,omitempty"`
	// ValueClass names the Java class that kept the value from being decoded.
	ValueClass string `json:"value_class,omitempty"`
	// KeyHex finds a key that KeyText does not, such as an object of the topology's classes.
	KeyHex string `json:"key_hex,omitempty"`
	// Field is the path of a bolt's field. If Snapshot is set, ValueBytes is the length of the task's whole snapshot, and an entry with an
	// empty KeyText is the whole field.
	Field    string `json:"field,omitempty"`
	Snapshot bool   `json:"snapshot,omitempty"`
}

// Page is the decoded result of a get, or one page of a scan.
type Page struct {
	Topology string   `json:"topology"`
	Owner    string   `json:"owner"`
	Entries  []Entry  `json:"entries"`
	Next     string   `json:"next,omitempty"`
	Unread   []string `json:"unread,omitempty"`
}

// Reader reads the selected states of one topology.
type Reader struct {
	Nimbus relay.Caller
	Scope  relay.Scope
	Selection
	Keys, Values entrytext.Format
	// Field, if not empty, selects one field of the bolts that keep their fields.
	Field string
	// WholeSnapshots reads snapshots beyond GetValueBytes. That takes more memory than a daemon should spend on a request.
	WholeSnapshots bool
}

// Get returns the entries whose key the text may stand for. A key can be in several tasks, depending on the grouping. The result has no
// entries only if every task has answered that it lacks the key.
func (r Reader) Get(ctx context.Context, key string) (Page, error) {
	if len(key) > 6*MaxKey { // No byte takes more than six characters.
		return Page{}, relay.Errorf(extension.Invalid, "a key has at most %d bytes", MaxKey)
	}
	keys := entrytext.AllKeys(key, r.Keys)
	if len(keys) == 0 {
		return Page{}, relay.Errorf(extension.Invalid, "%.100q is not a key in the format %s", key, r.Keys)
	}
	if keys = slices.DeleteFunc(keys, func(k []byte) bool { return len(k) > MaxKey }); len(keys) == 0 {
		return Page{}, relay.Errorf(extension.Invalid, "a key has at most %d bytes", MaxKey)
	}
	q := r.begin()
	found, err := q.getWithCatalogs(ctx, keys)
	if err != nil {
		return Page{}, err
	}
	for _, part := range found.Parts {
		codec, _ := entrytext.Codecs(part.Encoder, r.Keys, r.Values)
		for _, e := range part.Entries { // The request had the encodings of all encoders, and another one's can match by chance.
			if part.Encoder != fieldstate.Encoder && codec.Finds(key, e.Key) {
				q.add(ctx, part, e)
			}
		}
	}
	if q.getFromFields(ctx, found.Parts, key); q.err != nil {
		return Page{}, q.err
	}
	page := q.page
	page.Unread = slices.Compact(slices.Sorted(slices.Values(page.Unread)))
	slices.SortStableFunc(page.Entries, func(a, b Entry) int {
		return cmp.Or(strings.Compare(a.Component, b.Component), cmp.Compare(a.Task, b.Task), strings.Compare(a.Field, b.Field))
	})
	if len(page.Entries) == 0 && len(page.Unread) > 0 {
		return Page{}, relay.Errorf(extension.Unavailable, "the key was not found, but not all tasks could be read: %s", strings.Join(page.Unread, "; "))
	}
	if len(page.Entries) == 0 && !strings.HasPrefix(key, "0x") && q.isDataflow(ctx) {
		return Page{}, relay.Errorf(extension.Invalid, "only a dataflow's program can encode its keys, so they cannot be looked up as text; "+
			"a scan shows the stored ones in hex")
	}
	return page, nil
}

// isDataflow reports whether the first selected entry is known to be a dataflow's.
func (q *query) isDataflow(ctx context.Context) bool {
	found, err := Scan().Ask(ctx, q.Nimbus, q.Scope, "", ScanRequest{Selection: q.Selection, Limit: 1})
	return err == nil && len(found.Parts) > 0 && found.Parts[0].Encoder == stateapi.DataflowEncoder
}

// maxRequests limits the pages that one Scan asks for while it finds nothing to show.
const maxRequests = 50

// Scan returns at most limit entries, after the cursor that the previous page had as Next. A page may be shorter although more follow. It
// is longer if the limit falls among the fields of one snapshot.
func (r Reader) Scan(ctx context.Context, after string, limit int) (Page, error) {
	q, request := r.begin(), ScanRequest{Selection: r.Selection, After: after, Limit: limit}
	if r.Field != "" && after == "" {
		if _, err := q.getWithCatalogs(ctx, nil); err != nil {
			return Page{}, err
		}
		q.page.Unread = nil // The scan fails when it reaches such a task.
	}
	for range maxRequests {
		found, err := Scan().Ask(ctx, r.Nimbus, q.Scope, "", request)
		if err != nil {
			return Page{}, err
		}
		q.note(found)
		if q.page.Next = q.addPage(ctx, found, limit); q.err != nil || q.page.Next == "" || len(q.page.Entries) > 0 {
			break
		}
		request.After, request.Limit = q.page.Next, MaxEntries
	}
	return q.page, q.err
}

// addPage adds entries up to the limit, and returns the cursor of the rest. A cursor cannot separate keys with one hash.
func (q *query) addPage(ctx context.Context, found Found, limit int) (next string) {
	for _, part := range found.Parts {
		for i, e := range part.Entries {
			if len(q.page.Entries) >= limit && (i == 0 || segment.Hash(e.Key) != segment.Hash(part.Entries[i-1].Key)) {
				return Cursor(part.Task, segment.Hash(e.Key))
			}
			q.add(ctx, part, e)
		}
	}
	return found.Next
}

// add decodes a stored entry, unless it is a record of the Java library, a removed key of Trident, or not of the selected field.
func (q *query) add(ctx context.Context, part Part, e Raw) {
	var field fieldstate.Field
	switch {
	case part.Encoder == fieldstate.Encoder && string(e.Key) == fieldstate.SnapshotKey:
		q.addSnapshot(ctx, part)
		return
	case fieldstate.OfLibrary(part.Encoder) && fieldstate.IsRecord(e.Key):
		return
	case part.Encoder == fieldstate.Encoder && len(e.Key) > 0:
		field, e.Key = q.mapOf(ctx, part.Task, e.Key[0]), e.Key[1:]
	case part.Encoder == fieldstate.TridentEncoder:
		if value, length, ok := javavalue.TridentValue(e.Value, e.Length); javavalue.IsNull(value) {
			return
		} else if ok {
			e.Value, e.Length = value, length
		}
	}
	if !q.selects(field) {
		return
	}
	keys, values := entrytext.Codecs(part.Encoder, q.Keys, q.Values)
	keys.Classes = func() javavalue.Classes { return q.classesOf(ctx, part.Task, field.Map) }
	values.Classes = keys.Classes
	cut := len(e.Value) < e.Length
	entry := newEntry(part, field.Path, entrytext.DecodeKey(e.Key, keys), entrytext.Decode(e.Value, values, cut), e.Length)
	entry.Truncated = entry.Truncated || cut
	if entry.KeyFormat == entrytext.Gust && !keys.Finds(entry.KeyText, e.Key) {
		entry.KeyHex = "0x" + hex.EncodeToString(e.Key)
	}
	q.page.Entries = append(q.page.Entries, entry)
}

func newEntry(part Part, field string, key, value entrytext.Decoded, length int) Entry {
	if field != "" {
		part.Component = fieldstate.BoltOf(part.Component, part.Encoder)
	}
	return Entry{
		Component: part.Component, Task: part.Index, Field: field, Key: key.JSON, Value: value.JSON, KeyText: key.String(), ValueText: value.String(),
		KeyFormat: key.Format, ValueFormat: value.Format, ValueBytes: length, Truncated: value.Partial, ValueClass: value.Class,
	}
}
