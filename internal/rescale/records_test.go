// SPDX-License-Identifier: Apache-2.0

// This file tests how the states of the Java library are divided.

package rescale

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/worker/grouping"
)

// tables has the entries of each task.
type tables []map[string]string

func threeTables(common map[string]string) (all tables) {
	for range 3 {
		all = append(all, maps.Clone(common))
	}
	return all
}

func (all tables) taskOf(values ...any) int { return int(grouping.Index(values, int32(len(all)))) }

func javaString(text string) string { return string([]byte{0x80 + byte(len(text))}) + text }

// divide passes old through r to three new tasks. The first old task has also prepared a batch, unless that is nil.
func divide(t *testing.T, r *records, old tables, prepared []byte) (tables, []stateapi.Batch, error) {
	t.Helper()
	r.lines = map[string]map[string]bool{}
	next := threeTables(map[string]string{})
	to := &newStates{batches: []chan []byte{make(chan []byte, 8), make(chan []byte, 8), make(chan []byte, 8)}, prepared: make([]stateapi.Batch, 3)}
	var err error
	for task := 0; task < len(old) && r.encoder == fieldstate.Encoder; task++ {
		err = cmp.Or(err, r.addCatalog([]byte(old[task][fieldstate.CatalogKey])))
	}
	format := formatsFor(r.encoder, "")[0]
	format.maps = r.catalog()
	for task := 0; task < len(old) && err == nil; task++ {
		read := func(yield func(key, value []byte) error) (_ []byte, err error) {
			for key, value := range old[task] {
				err = cmp.Or(err, yield([]byte(key), []byte(value)))
			}
			return prepared, err
		}
		_, err = (&run{}).route(t.Context(), newPlacer(format, r.encoder, int32(len(old)), 3).place, task, r.carry(task, read), to)
		prepared = nil
	}
	err = cmp.Or(err, r.finish(t.Context(), to))
	for task, batches := range to.batches {
		for len(batches) > 0 && err == nil {
			err = stateapi.Operations(<-batches, func(_ byte, key, value []byte) error {
				next[task][string(key)] = string(value)
				return nil
			})
		}
	}
	return next, to.prepared, err
}

func expectTables(t *testing.T, got, want tables, err error) {
	t.Helper()
	if err != nil || fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
}

func TestEveryTaskGetsAllClasses(t *testing.T) {
	classes := fieldstate.ClassesKey(0)
	for _, deadline := range []string{"", "\xff\xff\xff\xff"} {
		old := tables{{classes: "B\nA\n" + deadline}, {classes: "A\nC\n" + deadline}}
		want := threeTables(map[string]string{classes: "A\nB\nC\nD\n" + deadline})
		for word := range strings.FieldsSeq("a b c d e f") {
			old[old.taskOf(word)][javaString(word)], want[want.taskOf(word)][javaString(word)] = word, word
		}
		var batch stateapi.Batch
		batch.Put([]byte(classes), []byte("B\nA\nD\n"+deadline))
		batch.Delete([]byte(javaString("a")))
		got, prepared, err := divide(t, &records{encoder: fieldstate.KeyValueEncoder, expiring: deadline != ""}, old, batch.Bytes())
		expectTables(t, got, want, err)
		if prepared[want.taskOf("a")].Len() != 1 {
			t.Errorf("the prepared batches are %v", prepared)
		}
	}
}

func TestMapsAreRenumbered(t *testing.T) {
	const catalog = "counts\t1\t<K, V>\tmap\nseen\t2\t\tmap\n"
	old := tables{
		{"\xff\x00": catalog, "\xff\x02\x02": "A\n", "\xff\x03\x01": "\x06\x06", "\xff\x02\x00": "Former\n"},
		{"\xff\x00": "counts\t200\t<K, V>\tmap\nseen\t1\t\tmap\n", "\xff\x02\x01": "B\n", "\xff\x02\xc8": "C\n"},
	}
	want := threeTables(map[string]string{"\xff\x00": catalog, "\xff\x02\x01": "C\n", "\xff\x02\x02": "A\nB\n"})
	for word := range strings.FieldsSeq("a b c d e f") {
		from, to, key := old.taskOf(word), want.taskOf(word), javaString(word)
		old[from]["\x01\xc8"[from:from+1]+key], want[to]["\x01"+key] = "count", "count"
		old[from]["\x02\x01"[from:from+1]+key], want[to]["\x02"+key] = "seen", "seen"
	}
	got, _, err := divide(t, &records{encoder: fieldstate.Encoder}, old, nil)
	expectTables(t, got, want, err)
}

func TestEveryTaskGetsTheObjectsFromPrepare(t *testing.T) {
	const catalog = "profiles\t1\t\tmap\n"
	const model = fieldstate.FixturePrefix + "model..."
	const rules = fieldstate.FixturePrefix + "rules..."
	old := tables{{"\xff\x00": catalog, model: "b\na\n"}, {"\xff\x00": catalog, model: "b\na\n", rules: "c"}}
	got, _, err := divide(t, &records{encoder: fieldstate.Encoder}, old, nil)
	expectTables(t, got, threeTables(map[string]string{"\xff\x00": catalog, model: "b\na\n", rules: "c"}), err)
}

func TestTridentIsDividedByItsGroupedFields(t *testing.T) {
	global := javaString("$MEMORY-MAP-STATE-GLOBAL$")
	old := tables{{"\xff\x04": "sum\n", "\xff\x05": "1\t8\n", global: "all"}, {"\xff\x04": "sum\n", "\xff\x05": "1\t9\n", "\xff\x06": "1\t9\tgWE=\n"}}
	want := threeTables(map[string]string{"\xff\x04": "sum\n", "\xff\x05": "1\t8\n1\t9\n", "\xff\x06": "1\t9\tgWE=\n"})
	want[0][global] = "all"
	for word := range strings.FieldsSeq("a b c d e f") {
		text := javaString(word)
		for key, fields := range map[string][]any{text: {word}, "\x7f\x02" + text + "\x02\x06\x01": {word, int32(-1)}, "\x10\x00\x01" + text: {[]any{word}}} {
			old[old.taskOf(fields...)][key], want[want.taskOf(fields...)][key] = word, word
		}
	}
	got, _, err := divide(t, &records{encoder: fieldstate.TridentEncoder}, old, nil)
	expectTables(t, got, want, err)
}

func TestFieldsThatCannotBeDivided(t *testing.T) {
	const catalog = "counts\t1\t\tmap\n"
	for want, second := range map[string]map[string]string{
		"total is kept as a snapshot, because it is a long": {"\xff\x00": catalog + "total\t0\t\tsnapshot, because it is a long\n"},
		"in another task":           {"\xff\x00": "counts\t1\t<K, V>\tmap\n"},
		"is damaged":                {"\xff\x00": catalog + "seen\t1\t\tmap\n"},
		"none of its stored fields": {"\xff\x00": catalog, "\x02\x81b": ""},
		"share an object":           {"\xff\x00": catalog, fieldstate.SharedPrefix + "0123456789abcdef": ""},
		"the record ff01":           {"\xff\x00": catalog, "\xff\x01": ""},
		`in its field counts, the key "a" is on task 1`: {"\xff\x00": catalog, "\x01\x81a": ""},
		"only Java can compute":                         {"\xff\x00": catalog, "\x01\x17\x81E\x81A": ""},
	} {
		_, _, err := divide(t, &records{encoder: fieldstate.Encoder}, tables{{"\xff\x00": catalog}, second}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestFieldsBelongToExactlyTheirBolt(t *testing.T) {
	var states []relay.CutState
	for _, component := range []string{"a/b/fields", "a/fields"} {
		states = append(states, relay.CutState{Component: component, Tasks: 2, Encoder: fieldstate.Encoder})
	}
	for _, named := range []string{"a", "a/b"} {
		for _, s := range states {
			_, _, ok := boltOf(states, s.Component, map[string]int32{named: 3})
			if err := checkBolts(states, []string{named}); err != nil || ok != (s.Component == named+"/fields") {
				t.Errorf("a rescale of %s includes %s: %t, %v", named, s.Component, ok, err)
			}
		}
	}
}

func TestABoltWithASlashIsNoPartOfAnother(t *testing.T) {
	var states []relay.CutState
	var listed []relay.State
	for component, bolt := range map[string]string{"a": "", "a/window": "a", "a/b": "a/b", "a/b/window": "a/b"} {
		def := stateapi.Definition{Component: component, Tasks: 2}
		states = append(states, relay.CutState{Definition: def, Bolt: bolt})
		listed = append(listed, relay.State{Definition: def, Bolt: bolt})
	}
	for _, s := range states {
		if _, _, ok := boltOf(states, s.Component, map[string]int32{"a": 3}); ok != (s.Bolt != "a/b") {
			t.Errorf("a rescale of a includes %s: %t", s.Component, ok)
		}
	}
	withoutAB := Target{Tasks: map[string]int32{"a": 3}}
	if changes, err := withoutAB.Changes(listed); err != nil || len(changes) != 2 {
		t.Errorf("an update that removes a/b and rescales a changes %+v: %v", changes, err)
	}
}
