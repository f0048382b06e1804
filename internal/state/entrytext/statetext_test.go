// SPDX-License-Identifier: Apache-2.0

// This file tests decoding and the search for keys. Each line of testdata/kryo5.txt has bytes that Storm 2.8's DefaultStateSerializer has
// written, what they are, and the text or the class that is expected.

package entrytext

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode"
)

type recorded struct {
	data       []byte
	kind, want string
}

func readRecorded(tb testing.TB) (all []recorded) {
	tb.Helper()
	text, err := os.ReadFile("testdata/kryo5.txt")
	if err != nil {
		tb.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		data, err := hex.DecodeString(fields[0])
		if err != nil {
			tb.Fatal(err)
		}
		all = append(all, recorded{data, fields[1], fields[2]})
	}
	return all
}

func has(keys [][]byte, key []byte) bool {
	return slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, key) })
}

func TestStormsKryo(t *testing.T) {
	t.Parallel()
	codec, _ := Codecs("default; kryo 5; topology.kryo.register [a to b]", Auto, Auto)
	for _, r := range readRecorded(t) {
		got := Decode(r.data, codec, false)
		if r.kind == "class" && (got.Format != Hex || got.Class != r.want) || r.kind != "class" && got.String() != r.want {
			t.Errorf("%x is %s (%s), want %s", r.data, got, got.Class, r.want)
		}
		if all := AllKeys(got.String(), Auto); r.kind != "value" && (!has(Keys(got.String(), codec), r.data) || !has(all, r.data) || len(all) > 32) {
			t.Errorf("%s does not find %x among %x", got, r.data, all)
		}
	}
}

func TestEncoders(t *testing.T) {
	t.Parallel()
	deep := strings.Repeat("[", maxDepth+1) + strings.Repeat("]", maxDepth+1)
	for _, c := range []struct{ encoder, data, shown, typed string }{
		{"json", `"moon"`, `"moon"`, "moon"},
		{"json", `"7"`, `"7"`, "7"},
		{"json", `["<é>",7]`, `["<é>",7]`, `[ "<\u00e9>", 7 ]`},
		{"json", `{"a":1,"b":12345678901234567890}`, `{"a":1,"b":12345678901234567890}`, `{"b":12345678901234567890,"a":1}`},
		{"bytes", "two\nlines\u202e", `"two\nlines\u202e"`, "two\nlines\u202e"},
		{"bytes", "\x1b[2J", "0x1b5b324a", "0x1B5B324A"},
		{"bytes", "\x00\x00\x00\x00\x00\x00\x01\x00", "0x0000000000000100", "256"},
		{"bytes", `{"n":1}`, `{"n":1}`, `{"n":1}`},
		{"bytes", deep, `"` + deep + `"`, deep},
		{"bytes", "", `""`, ""},
		{"default; kryo 3", "\x03\x01moo\xee", `"moon"`, "moon"},
		{"imported from Redis; kryo 5", "\x09\x0e", "7", "7"},
		{"com.example.Keys to default; kryo 5", "\t\x0e", "0x090e", "0x090e"},
	} {
		codec, _ := Codecs(c.encoder, Auto, Auto)
		if got := Decode([]byte(c.data), codec, false).String(); got != c.shown {
			t.Errorf("%q under %s is shown as %s, want %s", c.data, c.encoder, got, c.shown)
		}
		for _, text := range []string{c.shown, c.typed} {
			if !has(Keys(text, codec), []byte(c.data)) || !has(AllKeys(text, Auto), []byte(c.data)) {
				t.Errorf("%s does not find %q under %s", text, c.data, c.encoder)
			}
		}
	}
	if got := Decode([]byte("{\"a\":\"\xc3"), Codec{Format: JSON}, true).String(); got != `"{\"a\":\""` {
		t.Errorf("a value that was cut inside a character is shown as %s", got)
	}
}

func FuzzDecode(f *testing.F) {
	for _, r := range readRecorded(f) {
		f.Add(r.data)
	}
	list := "\x01\x00java.util.ArrayLis\xf4"
	f.Add([]byte(list + "\xff\xff\xff\xff\x07\x00"))             // a billion nulls
	f.Add([]byte(list + strings.Repeat("\x02\x01\x00", 10_000))) // lists within lists
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, format := range []Format{Auto, Kryo, JSON, Text, Hex, Int64BE} {
			for _, other := range []bool{false, true} {
				got := Decode(data, Codec{Format: format, OldKryo: other}, other && format != Kryo)
				unprintable := strings.ContainsFunc(got.String()+got.Class, func(r rune) bool { return !unicode.IsGraphic(r) })
				if !json.Valid(got.JSON) || unprintable || len(got.JSON) > 32*len(data)+2000 {
					t.Fatalf("%x as %s is %.200q, with %d bytes", data, format, got.JSON, len(got.JSON))
				}
			}
		}
		AllKeys(string(data), Auto)
	})
}
