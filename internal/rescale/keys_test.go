// SPDX-License-Identifier: Apache-2.0

// This file tests how keys are decoded, checked and placed.

package rescale

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/worker/grouping"
)

const javaEncoder = "default; kryo 5"

func infer(s sample, encoder string, to int32) (keyFormat, error) {
	var candidates []*placer
	for _, f := range formatsFor(encoder, "") {
		candidates = append(candidates, newPlacer(f, encoder, int32(len(s)), to))
	}
	return s.choose(candidates)
}

func TestKeysGoWhereTheGroupingSendsTheirValues(t *testing.T) {
	word := func(i int) []any { return []any{"wört " + strconv.Itoa(i*i)} }
	number := func(i int) []any { return []any{int64(i-100) * 987654321987} }
	pair := func(i int) []any { return append(word(i), number(i)...) }
	fixed := func(order binary.ByteOrder) func([]any) []byte {
		return func(v []any) []byte {
			key, _ := binary.Append(nil, order, v[0])
			return key
		}
	}
	encode := func(class string, value any) []byte {
		key, _ := kryo.AppendObject(nil, value)
		if class == "" {
			return key
		}
		name, _ := kryo.AppendObject(nil, class)
		return append(append([]byte{kryoNamed, 0}, name[1:]...), key[1:]...)
	}
	for _, c := range []struct {
		encoder, format string
		values          func(int) []any
		key             func([]any) []byte
	}{
		{javaEncoder, "kryo", word, func(v []any) []byte { return encode("", v[0]) }},
		{javaEncoder, "kryo", number, func(v []any) []byte { return encode("", v[0]) }},
		{javaEncoder, "kryo", func(i int) []any { return []any{int32(-i)} }, func(v []any) []byte { return encode("", v[0]) }},
		{javaEncoder, "kryo", func(i int) []any { return []any{[]byte{byte(i), 200}} }, func(v []any) []byte { return encode("[B", v[0]) }},
		{javaEncoder, "kryo-fields", pair, func(v []any) []byte { return encode("java.util.ArrayList", v) }},
		{stateapi.ImportedEncoder("3"), "kryo", word, func(v []any) []byte { return append([]byte{kryoString, 1}, encode("", v[0])[1:]...) }},
		{"json", "json", word, func(v []any) []byte { return fmt.Appendf(nil, "%q", v[0]) }},
		{"json", "json", number, func(v []any) []byte { return fmt.Append(nil, v[0]) }},
		{"json", "json-fields", pair, func(v []any) []byte { return fmt.Appendf(nil, "[%q,%d]", v[0], v[1]) }},
		{"json", "json", func(i int) []any { return []any{pair(i)} }, func(v []any) []byte {
			list, _ := v[0].([]any)
			return fmt.Appendf(nil, "[%q,%d]", list...)
		}},
		{"bytes", "text", word, func(v []any) []byte { return fmt.Append(nil, v[0]) }},
		{"bytes", "decimal", number, func(v []any) []byte { return fmt.Append(nil, v[0]) }},
		{"bytes", "int64-be", number, fixed(binary.BigEndian)},
		{"bytes", "int64-le", number, fixed(binary.LittleEndian)},
	} {
		s := make(sample, 4)
		for i := range 200 {
			s.add(int(grouping.Index(c.values(i), 4)), c.key(c.values(i)))
		}
		format, err := infer(s, c.encoder, 7)
		if err != nil || format.name != c.format {
			t.Errorf("%v with %q: inferred %q, want %q: %v", c.values(1), c.encoder, format.name, c.format, err)
			continue
		}
		p := newPlacer(format, c.encoder, 4, 7)
		for i := range 200 {
			v := c.values(i)
			if got, err := p.place(int(grouping.Index(v, 4)), c.key(v)); err != nil || got != int(grouping.Index(v, 7)) {
				t.Fatalf("%v as %s went to task %d: %v", v, c.format, got, err)
			}
		}
	}
}

func TestKeysThatCannotBePlacedAreRefused(t *testing.T) {
	for want, c := range map[string]struct {
		encoder string
		keys    sample
	}{
		`the key "total" is on task`:      {"json", sample{{[]byte(`"total"`)}, {[]byte(`"total"`)}}},
		"a a.Key, and only Java":          {javaEncoder, sample{{[]byte("\x01\x00a.Ke\xf9\x02")}, nil}},
		"a registered class 10, and only": {javaEncoder, sample{{[]byte("\x0c\x02")}, nil}},
		"nor a list of strings":           {javaEncoder, sample{{[]byte("\x01\x00java.util.HashSe\xf4\x83\x09\x00\x02\x04")}, nil}},
		"as one of text, bytes, decimal":  {"bytes", sample{{[]byte("12"), []byte("345")}}},
	} {
		if _, err := infer(c.keys, c.encoder, 5); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

// TestAFormatMustSuitTheEncoder matters for a single task, whose keys fit any format. As text, a JSON key would be hashed with its quotes.
func TestAFormatMustSuitTheEncoder(t *testing.T) {
	for _, c := range []struct {
		encoder, format string
		want            int
	}{{"json", "text", 0}, {javaEncoder, "bytes", 0}, {"json", "json-fields", 1}, {javaEncoder, "kryo", 1}, {"bytes", "json", 1}, {"my.Serializer; kryo 5", "kryo", 1}} {
		if got := formatsFor(c.encoder, c.format); len(got) != c.want {
			t.Errorf("%s with %q: %d formats", c.format, c.encoder, len(got))
		}
	}
}

func TestNewStatesContinueTheTransactionsOfTheOldOnes(t *testing.T) {
	state := func(task int32, encoder string, committed, prepared *int64) relay.CutState {
		return relay.CutState{
			Component: "count", Task: task, Tasks: 2, Encoder: encoder,
			Committed: committed, Prepared: prepared,
		}
	}
	newChange := func(states []relay.CutState, component string, to int32) (*change, error) {
		return (&run{old: &oldStates{states: states}}).newChange(component, to)
	}
	six, seven := new(int64(6)), new(int64(7))
	c, err := newChange([]relay.CutState{state(0, stateapi.ImportedEncoder("5"), nil, nil), state(1, javaEncoder, six, seven)}, "count", 3)
	if err != nil || c.progress != (relay.Progress{Committed: six, Prepared: seven}) || c.def.Encoder != javaEncoder || c.def.Tasks != 3 {
		t.Errorf("got %+v, %v", c, err)
	}
	for want, states := range map[string][]relay.CutState{
		"task 0 of 2 has no state":        {state(1, "json", nil, nil)},
		"prepared different transactions": {state(0, "json", nil, six), state(1, "json", nil, seven)},
		"different encoders":              {state(0, "json", nil, nil), state(1, "bytes", nil, nil)},
	} {
		if _, err := newChange(states, "count", 3); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func FuzzPlace(f *testing.F) {
	for _, key := range []string{"", "\x03a\xe2", "\x01\x00[\xc2\x02x", `["a",1.5,{"b":null}]`} {
		f.Add([]byte(key))
	}
	f.Fuzz(func(t *testing.T, key []byte) {
		for _, format := range keyFormats() {
			if task, err := newPlacer(format, javaEncoder, 1, 5).place(0, key); err == nil && (task < 0 || task >= 5) {
				t.Errorf("%s placed it on task %d", format.name, task)
			}
		}
	})
}
