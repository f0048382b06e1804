// SPDX-License-Identifier: Apache-2.0

// This file compares the package with what the Java library has written, and tests its limits.

package javavalue

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/worker/grouping"
)

// sample is a line of the output of testdata/Samples.java.
type sample struct {
	use, json     string
	data, classes []byte
}

func parseSamples(tb testing.TB, output []byte, err error) (samples []sample) {
	tb.Helper()
	if err != nil || len(output) == 0 {
		tb.Fatalf("no samples: %v", err)
	}
	for line := range strings.Lines(string(output)) {
		parts := append(strings.Split(strings.TrimSpace(line), "\t"), "")
		data, _ := hex.DecodeString(parts[2])
		classes, _ := hex.DecodeString(parts[3])
		samples = append(samples, sample{parts[0], parts[1], data, classes})
	}
	return samples
}

func recorded(tb testing.TB) []sample {
	tb.Helper()
	output, err := os.ReadFile("testdata/samples.txt")
	return parseSamples(tb, output, err)
}

func (s sample) check(t *testing.T) {
	t.Helper()
	value, err := Decode(s.data, ParseClasses(s.classes))
	if text, whole := JSON(value, 1<<20); err != nil || !whole || string(text) != s.json {
		t.Errorf("got %s, %t, %v; want %s", text, whole, err, s.json)
	}
	if s.use == "value" {
		return
	}
	var typed any
	decoder := json.NewDecoder(strings.NewReader(s.json))
	decoder.UseNumber()
	if err := decoder.Decode(&typed); err != nil || !slices.ContainsFunc(Encodings(typed), func(e []byte) bool { return bytes.Equal(e, s.data) }) {
		t.Errorf("%s does not find the key %x: %v", s.json, s.data, err)
	}
	grouped, err := Grouped(s.data)
	hash, _ := strconv.Atoi(s.use)
	if (err != nil) != (s.use == "key") || err == nil && int(grouping.Index([]any{grouped}, math.MaxInt32)) != (hash+2*math.MaxInt32)%math.MaxInt32 {
		t.Errorf("%s is grouped as %v, %v; want %s", s.json, grouped, err, s.use)
	}
}

func TestValuesThatJavaWrote(t *testing.T) {
	for _, s := range recorded(t) {
		s.check(t)
	}
}

func TestTheBeginningOfAValueIsNeverShownAsWhole(t *testing.T) {
	for _, s := range recorded(t) {
		for end := range s.data {
			value, err := Decode(s.data[:end], ParseClasses(s.classes))
			if text, whole := JSON(value, 1<<20); err == nil || value != nil && whole || !json.Valid(text) {
				t.Errorf("%d bytes of %s are %s, %t, %v", end, s.json, text, whole, err)
			}
		}
	}
}

func TestLimits(t *testing.T) {
	for _, head := range [][]byte{{tagUTF8}, {tagUTF16}, {tagPrimitives, 'B'}, {tagPrimitives, 'J'}, {tagContainer, 9}, {tagStreams}, {tagReference}} {
		if _, err := Decode(slices.Concat(head, []byte{0x80, 0x80, 0x80, 0x80, 8}), nil); err == nil {
			t.Errorf("%x with a length of 2 GiB is accepted", head)
		}
	}
	if _, err := Decode(bytes.Repeat([]byte{tagContainer, 0, 1}, 1<<20), nil); err == nil || !strings.Contains(err.Error(), "levels") {
		t.Errorf("deep nesting: %v", err)
	}
	doubling := append(bytes.Repeat([]byte{tagContainer, 0, 2}, 60), tagNull, tagNull)
	for inner := byte(59); inner > 0; inner-- {
		doubling = append(doubling, tagReference, inner)
	}
	value, err := Decode(doubling, nil)
	if text, whole := JSON(value, 1000); err != nil || whole || len(text) > 1100 || !json.Valid(text) {
		t.Errorf("lists that each hold the next twice: %s, %t, %v", text, whole, err)
	}
}

func FuzzDecode(f *testing.F) {
	for _, s := range recorded(f) {
		f.Add(s.data, s.classes)
	}
	f.Fuzz(func(t *testing.T, data, classes []byte) {
		TridentValue(data, len(data))
		value, _ := DecodeKey(data, ParseClasses(classes))
		if text, _ := JSON(value, 1000); !json.Valid(text) || len(text) > 128<<10 {
			t.Errorf("got %d bytes: %.2000s", len(text), text)
		}
		if grouped, err := Grouped(data); err == nil {
			grouping.Index([]any{grouped}, 7)
		}
	})
}

func TestTheNameOfAnObjectFromPrepareIsNotShownAsALambda(t *testing.T) {
	sample{use: "value", json: `"(a constant or an object from prepare)"`, data: []byte{tagMark, 1, 2, 3, 4, 5, 6, 0xC7, 0xF1}}.check(t)
}
