// SPDX-License-Identifier: Apache-2.0

// This file tests how the states of the Java library are found and shown.

package inspect

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/entrytext"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

type storedState struct {
	component string
	task      int32
	encoder   string
	entries   map[string]string
}

// partsOf returns a part for each selected entry, in the order of a scan.
func partsOf(states []storedState, q Selection, valueBytes int) (parts []Part) {
	for _, s := range states {
		name := stateapi.Name{Component: s.component, Task: s.task}
		for _, key := range slices.SortedFunc(maps.Keys(s.entries), func(a, b string) int { return cmp.Compare(segment.Hash([]byte(a)), segment.Hash([]byte(b))) }) {
			if value := s.entries[key]; q.Includes(stateapi.Definition{Name: name, Encoder: s.encoder}) {
				parts = append(parts, Part{relay.TaskOf(name), s.encoder, []Raw{{[]byte(key), []byte(value[:min(len(value), valueBytes)]), len(value)}}})
			}
		}
	}
	return parts
}

func readerOf(states ...storedState) Reader {
	var m relay.Mux
	Get().Handle(&m, func(_ context.Context, _ relay.Scope, q GetRequest) (Found, error) {
		if len(q.Keys) > MaxKeys {
			return Found{}, fmt.Errorf("%d keys", len(q.Keys))
		}
		return Found{Parts: slices.DeleteFunc(partsOf(states, q.Selection, GetValueBytes), func(p Part) bool {
			return !slices.ContainsFunc(q.Keys, func(key []byte) bool { return slices.Equal(key, p.Entries[0].Key) })
		})}, nil
	})
	Scan().Handle(&m, func(_ context.Context, _ relay.Scope, q ScanRequest) (Found, error) {
		cursor := func(p Part) string { return Cursor(p.Task, segment.Hash(p.Entries[0].Key)) }
		parts := partsOf(states, q.Selection, ScanValueBytes)
		if parts = parts[slices.IndexFunc(parts, func(p Part) bool { return q.After == "" || q.After == cursor(p) }):]; len(parts) > q.Limit {
			return Found{Parts: parts[:q.Limit], Next: cursor(parts[q.Limit])}, nil
		}
		return Found{Parts: parts}, nil
	})
	return Reader{Nimbus: &m, Keys: entrytext.Auto, Values: entrytext.Auto}
}

func libraryStates() Reader {
	id := fnv.New64a()
	id.Write([]byte("P\tx:int"))
	classes, point := "P\tx:int\n", string(binary.LittleEndian.AppendUint64([]byte{17}, id.Sum64()))+"\x06\x02"
	return readerOf(
		storedState{"b-1/trident-state0", 0, fieldstate.TridentEncoder, map[string]string{
			"\xff\x05": "1\t9\n", "\x81a": "\x01\x09\x02\x07\x0a\x07\x08", "\x84gone": "\x01\x09\x01\x00\x07\x08", "\x7f\x03\x82eu\x02\x06\x0e": "\x01\x09\x01\x02\x00",
		}},
		storedState{"count/fields", 0, fieldstate.Encoder, map[string]string{
			"\xff\x00": "counts\t1\t\tmap\nlast\t2\t\tmap\n", "\xff\x02\x02": classes, "\xff\x03\x01": "\x06\x04",
			"\x01\x81a": "\x06\x04", "\x01\x07\x0e": "\x06\x06", "\x02\x81a": point,
		}},
		storedState{"count/fields", 1, fieldstate.Encoder, map[string]string{
			"\xff\x00": "counts\t2\t\tmap\nlast\t0\t\tsnapshot\n", "\xff\x02\x00": classes,
			"\x02\x81b": "\x06\x08", "\xff\x01": "\x10\x09\x01\x84last\x10\x09\x01\x81b" + point,
		}},
		storedState{"raw/fields", 0, "bytes", map[string]string{"\xff\x00": "mine"}},
		storedState{"sum", 0, fieldstate.KeyValueEncoder, map[string]string{"\xff\x02\x00": classes, "\x81a": point, point: "\x00"}},
	)
}

func describe(entries []Entry) string {
	var lines []string
	for _, e := range entries {
		lines = append(lines, fmt.Sprintf("%s[%s]%d %s=%s", e.Component, e.Field, e.Task, e.KeyText, e.ValueText))
	}
	slices.Sort(lines)
	return strings.ReplaceAll(strings.Join(lines, "; "), `{"@class":"P","x":1}`, "P")
}

func TestGetFindsKeysUnderEveryEncoder(t *testing.T) {
	for _, c := range []struct{ component, field, key, want string }{
		{"", "", "a", `b-1/trident-state0[]0 "a"=5; count[counts]0 "a"=2; count[last]0 "a"=P; sum[]0 "a"=P`},
		{"count", "", "b", `count[counts]1 "b"=4; count[last]1 "b"=P`},
		{"count/fields", "counts", "a", `count[counts]0 "a"=2`},
		{"", "last", `"b"`, `count[last]1 "b"=P`},
		{"", "", "last", `count[last]1 ={"b":P}`},
		{"", "", "7", `count[counts]0 7=3`},
		{"b-1", "", `["eu", 7]`, `b-1/trident-state0[]0 ["eu",7]=true`},
		{"", "", "gone", ""},
		{"", "", "0xff0200", ""},
		{"", "", "0xff00", `raw/fields[]0 0xff00="mine"`},
		{"raw", "", "0xff00", ""},
	} {
		r := libraryStates()
		r.Component, r.Field = c.component, c.field
		if page, err := r.Get(t.Context(), c.key); err != nil || describe(page.Entries) != c.want || len(page.Unread) > 0 {
			t.Errorf("%+v: got %s, %q, %v", c, describe(page.Entries), page.Unread, err)
		}
	}
}

func TestAKeyOfADataflowIsNotCalledMissing(t *testing.T) {
	r := readerOf(storedState{"count", 0, stateapi.DataflowEncoder, map[string]string{"k\x03ann": "\x01"}})
	if _, err := r.Get(t.Context(), "ann"); !strings.Contains(fmt.Sprint(err), "cannot be looked up as text") {
		t.Error(err)
	}
	if page, err := r.Get(t.Context(), "0x6b03616e6e"); err != nil || len(page.Entries) != 1 {
		t.Error(page, err)
	}
}

func TestScansShowEachEntryOnceAndNoRecord(t *testing.T) {
	const counts = `count[counts]0 "a"=2; count[counts]0 7=3; count[counts]1 "b"=4`
	for field, want := range map[string]string{
		"counts": counts,
		"": `b-1/trident-state0[]0 "a"=5; b-1/trident-state0[]0 ["eu",7]=true; ` + counts +
			`; count[last]0 "a"=P; count[last]1 ={"b":P}; raw/fields[]0 0xff00="mine"; sum[]0 "a"=P; sum[]0 P=null`,
	} {
		r := libraryStates()
		r.Field = field
		for _, limit := range []int{1, 2, 100} {
			var all []Entry
			for after, more := "", true; more; {
				page, err := r.Scan(t.Context(), after, limit)
				if err != nil || len(page.Entries) > limit || len(page.Entries) == 0 && page.Next != "" {
					t.Fatalf("a page of %d is %+v, %v", limit, page, err)
				}
				all, after, more = append(all, page.Entries...), page.Next, page.Next != ""
			}
			if got := describe(all); got != want {
				t.Errorf("pages of %d: got %s\nwant %s", limit, got, want)
			}
			for _, e := range all {
				if page, err := r.Get(t.Context(), cmp.Or(e.KeyHex, e.KeyText, e.Field)); !strings.Contains(describe(page.Entries), describe([]Entry{e})) {
					t.Errorf("a get does not find %+v: %v", e, err)
				}
			}
		}
	}
}

func TestAnUnknownFieldIsAnError(t *testing.T) {
	r := libraryStates()
	r.Field = "cuonts"
	_, ofGet := r.Get(t.Context(), "a")
	_, ofScan := r.Scan(t.Context(), "", 1)
	if got := fmt.Sprint(ofGet, ofScan); strings.Count(got, "the kept fields are: counts, last") != 2 {
		t.Error(got)
	}
}

func TestASnapshotInPieces(t *testing.T) {
	const first = "\x07\x00\x00\x00\x00\x00\x00\x00"
	const second = "\x03\x00\x00\x00\x00\x00\x00\x00"
	entries := map[string]string{
		"\xff\x00": "m\t0\t\tsnapshot\n", "\xff\x01": "\x19\x0e\x00\x00\x00" + first + second,
		"\xff\x07" + first: "\x10\x09\x01\x81m\x10\x09\x02\x81a\x02", "\xff\x07" + second: "\x81b\x01",
	}
	r := readerOf(storedState{"c/fields", 0, fieldstate.Encoder, entries})
	if page, err := r.Get(t.Context(), "a"); err != nil || describe(page.Entries) != `c[m]0 "a"=true` {
		t.Errorf("got %+v, %v", page, err)
	}
	if _, err := r.Get(t.Context(), "b"); err == nil || !strings.Contains(err.Error(), "the snapshot has 14 bytes") {
		t.Errorf("got %v", err)
	}
	records := map[string][]byte{}
	for key, value := range entries {
		records[key] = []byte(value)
	}
	if got := joinSnapshot(records); string(got.Value) != entries["\xff\x07"+first]+entries["\xff\x07"+second] || got.Length != 14 {
		t.Errorf("got %+v", got)
	}
}

func TestAKeyBeyondTheReadPartOfASnapshotIsNotCalledMissing(t *testing.T) {
	snapshot := binary.AppendUvarint([]byte("\x10\x09\x01\x81m\x10\x09"), 50_000)
	for i := range 50_000 {
		snapshot = fmt.Appendf(snapshot, "\x86k%05d\x02", i)
	}
	r := readerOf(storedState{"c/fields", 0, fieldstate.Encoder, map[string]string{"\xff\x00": "m\t0\t\tsnapshot\n", "\xff\x01": string(snapshot)}})
	if page, err := r.Get(t.Context(), "k00007"); err != nil || describe(page.Entries) != `c[m]0 "k00007"=true` {
		t.Errorf("got %+v, %v", page, err)
	}
	if _, err := r.Get(t.Context(), "k49999"); err == nil || !strings.Contains(err.Error(), "was not read completely") {
		t.Errorf("got %v", err)
	}
	if page, err := r.Scan(t.Context(), "", 1); err != nil || !page.Entries[0].Truncated || len(page.Entries[0].Value) > ScanValueBytes+100 {
		t.Errorf("got %.200s, %v", describe(page.Entries), err)
	}
}
