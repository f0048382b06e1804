// SPDX-License-Identifier: Apache-2.0

// This file reads entries through Nimbus and decodes them, for the commands and the REST API.

package inspect

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/state/entrytext"
	"github.com/gust-stream/gust/internal/state/relay"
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
	found, err := Get().Ask(ctx, r.Nimbus, r.Scope, "", GetRequest{Selection: r.Selection, Keys: keys})
	if err != nil {
		return Page{}, err
	}
	for i := range found.Parts { // The request had the encodings of all encoders, and another one's can match by chance.
		part := &found.Parts[i]
		codec, _ := entrytext.Codecs(part.Encoder, r.Keys, r.Values)
		meant := entrytext.Keys(key, codec)
		part.Entries = slices.DeleteFunc(part.Entries, func(e Raw) bool {
			return !slices.ContainsFunc(meant, func(k []byte) bool { return bytes.Equal(k, e.Key) })
		})
	}
	page := r.decode(found)
	if len(page.Entries) == 0 && len(page.Unread) > 0 {
		return Page{}, relay.Errorf(extension.Unavailable, "the key was not found, but not all tasks could be read: %s", strings.Join(page.Unread, "; "))
	}
	return page, nil
}

// Scan returns at most limit entries, after the cursor that the previous page had as Next. A page may be shorter although more follow.
func (r Reader) Scan(ctx context.Context, after string, limit int) (Page, error) {
	found, err := Scan().Ask(ctx, r.Nimbus, r.Scope, "", ScanRequest{Selection: r.Selection, After: after, Limit: limit})
	return r.decode(found), err
}

func (r Reader) decode(found Found) Page {
	page := Page{Topology: found.Scope.Topology, Owner: found.Scope.Owner, Entries: []Entry{}, Next: found.Next, Unread: found.Unread}
	for _, part := range found.Parts {
		keys, values := entrytext.Codecs(part.Encoder, r.Keys, r.Values)
		for _, e := range part.Entries {
			cut := len(e.Value) < e.Length
			key, value := entrytext.DecodeKey(e.Key, keys), entrytext.Decode(e.Value, values, cut)
			page.Entries = append(page.Entries, Entry{
				Component: part.Component, Task: part.Index, Key: key.JSON, Value: value.JSON, KeyText: key.String(), ValueText: value.String(),
				KeyFormat: key.Format, ValueFormat: value.Format, ValueBytes: e.Length, Truncated: cut, ValueClass: value.Class,
			})
		}
	}
	return page
}
