// SPDX-License-Identifier: Apache-2.0

package keyed

// This file checks that stored state keeps opening, and that the decoders survive any input.

import (
	"context"
	"encoding/hex"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

var recordLayout = flag.Bool("record", false, "write the files in testdata that do not exist yet")

// storedCases returns a driver for each kind of state, by its name.
func storedCases(t failer) map[string]*driver {
	s := testStage()
	s.limits.pageBytes, s.limits.step, s.limits.run = 8, 1, 2
	shape := NewShape(20, 10, 0)
	pair := func(l, r record) string { return fmt.Sprint(l.Value, r.Value) }
	mean := func(key string, w progress.Range, m *Moments) string { return group{key, w}.result(MeanOf(*m)) }
	collected := func(key string, w progress.Range, acc *[]Stamped[record]) string { return group{key, w}.result(*acc) }
	in, windows := Aggregate(s, keyOf, shape, "mean", Mean(valueOf), mean)
	sessionIn, sessions := Sessions(s, keyOf, 10, "ordered", Collect[record](), collected)
	left, right, join := WindowJoin(s, keyOf, keyOf, shape, func(_ progress.Range, l, r record) string { return pair(l, r) })
	first, second, interval := IntervalJoin(s, keyOf, keyOf, -30, 30, pair)
	return map[string]*driver{
		"windows": newDriver(t, windows, in), "sessions": newDriver(t, sessions, sessionIn), "window-join": newDriver(t, join, left, right),
		"interval-join": newDriver(t, interval, first, second), "process": counter(t, s, ProcessOptions{Expiry: 50}),
	}
}

// fill leaves a checkpoint that was taken between two steps.
func (d *driver) fill() {
	for i := range int64(12) {
		d.consume(record{Key: fmt.Sprint("k", i%3), Time: 2 * i, Value: 30 + i, Input: int(i % 2)})
	}
	d.checkpoint()
	d.finish(progress.Before(20))
	d.step()
	d.checkpoint()
	d.results = nil
}

// resume continues from the store to the end.
func (d *driver) resume() {
	d.restart()
	d.consume(record{Key: "k0", Time: 25, Value: 50}, record{Key: "k1", Time: 26, Value: 51, Input: 1})
	d.advance(progress.End)
}

// Each file has the entries of a checkpoint in version 1 of the layout, and the results that follow it. The files must never change.
func TestStoredStateKeepsOpening(t *testing.T) {
	for name, d := range storedCases(t) {
		path := "testdata/" + name + "-1.txt"
		if _, err := os.Stat(path); err != nil && *recordLayout {
			d.fill()
			text := fmt.Appendln(nil, "type", d.stateType)
			for _, key := range slices.Sorted(maps.Keys(d.store.entries)) {
				text = fmt.Appendf(text, "entry %x %x\n", key, d.store.entries[key])
			}
			d.resume()
			d.must(os.WriteFile(path, fmt.Appendln(text, "result", strings.Join(d.results, "\nresult ")), 0o644))
		}
		text, err := os.ReadFile(path)
		d.must(err)
		clear(d.store.entries)
		var want []string
		for line := range strings.Lines(string(text)) {
			switch kind, rest, _ := strings.Cut(strings.TrimSpace(line), " "); {
			case kind == "entry":
				key, value, _ := strings.Cut(rest, " ")
				d.store.entries[string(unhex(d, key))] = unhex(d, value)
			case kind == "result":
				want = append(want, rest)
			case rest != d.stateType:
				t.Errorf("the state's type is %q, but was %q", d.stateType, rest)
			}
		}
		d.results = nil
		d.resume()
		d.expect(want...)
	}
}

func unhex(d *driver, text string) []byte {
	data, err := hex.DecodeString(text)
	d.must(err)
	return data
}

func FuzzBatch(f *testing.F) {
	in, _ := Aggregate(testStage(), keyOf, NewShape(10, 10, 0), "", Custom(func(n int64, _ record) int64 { return n }, nil), countResult)
	f.Add([]byte{partialBatch, 2, 1, 'a', 1, 'b', 2, 4, 20, 1})
	f.Add([]byte{recordBatch, 1, 1, 'a', 1, 'a', 2, 2, 0, 2})
	f.Add([]byte{recordBatch, 0xff, 0xff, 0xff, 0xff, 0x07})
	f.Fuzz(func(t *testing.T, data []byte) {
		b, err := in.Decode(data)
		if err != nil {
			return
		}
		encoded, err := b.Append(nil)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := in.Decode(encoded); err != nil || again.Len() != b.Len() {
			t.Fatalf("a decoded batch does not survive: %v", err)
		}
		if _, err := in.Decode(encoded[:len(encoded)-1]); err == nil {
			t.Fatal("a truncated batch was accepted")
		}
	})
}

// FuzzState replaces one entry of a checkpoint. The operator may fail, but must not panic.
func FuzzState(f *testing.F) {
	cases := storedCases(f)
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		d := cases[name]
		d.fill()
		for _, key := range slices.Sorted(maps.Keys(d.store.entries)) {
			value := d.store.entries[key]
			f.Add(name, key, value[:len(value)/2])
			f.Add(name, key, append([]byte{value[0] ^ 1}, value[1:]...))
		}
	}
	f.Fuzz(func(t *testing.T, name, key string, value []byte) {
		if cases[name] == nil {
			return
		}
		d := &driver{memory: 1 << 20, store: store{entries: maps.Clone(cases[name].store.entries)}}
		d.store.entries[key] = value
		operator := cases[name].create(d, func([]string, []int64) error { return nil })
		err := operator.Open(context.Background())
		for i := 0; i < 100 && err == nil; i++ {
			_, err = operator.Step(progress.All())
		}
		if err == nil {
			err = operator.Snapshot(1, &stateapi.Batch{})
		}
		if err != nil && strings.HasPrefix(err.Error(), "panic") {
			t.Fatal(err)
		}
	})
}
