// SPDX-License-Identifier: Apache-2.0

package frame_test

// This file tests the tuples of Storm 3: compressed ones, and values of the classes that it has added.

import (
	"errors"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/format/zstdframe/zstdtest"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/tuple"
)

// word returns the payload of a tuple of the spout's default stream.
func word(t *testing.T, value any) []byte {
	t.Helper()
	source, _ := sources().At(4, 4)
	b, err := frame.AppendTuple(nil, 2, &tuple.Tuple{Source: source, Anchor: tuple.Anchor{Root: 1, Edge: 2}, Values: []any{value}})
	if err != nil {
		t.Fatal(err)
	}
	return b[6:]
}

func TestCompressedTuples(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("word ", 1000)
	plain := word(t, text)
	packed := zstdtest.Frame(plain, 0)
	expander := frame.NewExpander(len(plain))
	for _, payload := range [][]byte{packed, plain} {
		payload, err := expander.Expand(payload)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := frame.NewTuples(sources(), nil).Read(payload); err != nil || got.Values[0] != text || got.Anchor.Edge != 2 {
			t.Errorf("read %v, %v", got, err)
		}
	}
	for says, payload := range map[string][]byte{"max.decompressed.bytes": zstdtest.Frame(plain, 1), "compressed tuple": packed[:20]} {
		if _, err := expander.Expand(payload); !errors.Is(err, frame.ErrMalformed) || !strings.Contains(err.Error(), says) {
			t.Errorf("%v, want a malformed frame with %q", err, says)
		}
	}
	var off frame.Expander
	payload, _ := off.Expand(packed)
	if _, err := frame.NewTuples(sources(), nil).Read(payload); !errors.Is(err, frame.ErrMalformed) {
		t.Errorf("without compression: %v, want a malformed frame", err)
	}
}

func TestClassesOfStorm3AreNamed(t *testing.T) {
	t.Parallel()
	for class, name := range map[byte]string{24: "DetachedTuple", 25: "EwmaFeedbackRecord", 26: "java.util.TreeMap"} {
		payload := word(t, nil)
		payload[len(payload)-1] = class
		got, err := frame.NewTuples(sources(), kryo.RegisteredInStorm3([]string{"java.util.TreeMap"})).Read(payload)
		if got == nil || err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("class %d: %v, %v; want the tuple and an error that names %s", class, got, err, name)
		}
	}
}
