// SPDX-License-Identifier: Apache-2.0

// This file tests the taps of a Go worker, and how they show values.

package tap

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

type node struct {
	Name   string
	Next   *node
	hidden int
}

type panicking struct{}

func (panicking) String() string { panic("no text") }

func nested(depth int) any {
	if depth == 0 {
		return 1
	}
	return []any{nested(depth - 1)}
}

func TestALongTextIsNotTakenForBinary(t *testing.T) {
	for _, prefix := range []string{"", "a", "ab", "abc"} {
		if got, cut := render([]any{prefix + strings.Repeat("😀", MaxValue)}); !cut || !strings.HasPrefix(string(got[0]), `"`+prefix+"😀") {
			t.Errorf("cut %t: %.20s", cut, got[0])
		}
	}
}

func TestAWideTupleFitsAnAnswer(t *testing.T) {
	dir, tuple := Dir(t.TempDir()), Tuple{Fields: make([]string, 100)}
	tuple.Values, _ = render(slices.Repeat([]any{make([]byte, MaxValue)}, len(tuple.Fields)))
	if err := dir.Answer("id", []Tuple{tuple}); err != nil {
		t.Fatal(err)
	}
	if got, err := dir.Result("id"); err != nil || len(got) != 1 {
		t.Errorf("%d tuples, %v", len(got), err)
	}
}

func TestValues(t *testing.T) {
	for _, test := range []struct {
		value any
		want  string
	}{
		{nil, `null`},
		{int64(math.MaxInt64), `9223372036854775807`},
		{float32(0.1), `0.1`},
		{math.NaN(), `"NaN"`},
		{"<b>\x1b[2J\n\\u003c", `"<b>\u001b[2J\n\\u003c"`},
		{"\u009b2J\x7f\u202e\u200b\u00a0\U000e0041 é", `"\u009b2J\u007f\u202e\u200b\u00a0\udb40\udc41 é"`},
		{"\xff\x00", `"0xff00"`},
		{nested(maxDepth), strings.Repeat("[", maxDepth) + "1" + strings.Repeat("]", maxDepth)},
		{[]byte("text"), `"text"`},
		{[]byte{0xff, 0}, `"0xff00"`},
		{[]any{true, map[any]any{2: "b", 1: nil}}, `[true,{"1":null,"2":"b"}]`},
		{&node{Name: "a", hidden: 1}, `{"Name":"a","Next":null}`},
		{time.Unix(0, 0).UTC(), `"1970-01-01T00:00:00Z"`},
		{errors.New("broken"), `"broken"`},
	} {
		if got, cut := render([]any{test.value}); Text(got[0]) != test.want || cut {
			t.Errorf("%#v is shown as %s, cut %t; want %s", test.value, got[0], cut, test.want)
		}
	}
	ring, wide := &node{}, map[int]any{}
	ring.Next = ring
	for i := range 10_000 {
		wide[i] = wide
	}
	for i, value := range []any{ring, wide, strings.Repeat("é", 1<<20), make([]byte, 1<<20), make([]int, 1<<20), panicking{}} {
		if got, cut := render([]any{value}); !cut || !json.Valid(got[0]) || len(got[0]) > 7*MaxValue {
			t.Errorf("value %d has %d bytes, cut %t: %.100s", i, len(got[0]), cut, got[0])
		}
	}
}

func TestTapsCloseByThemselves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Set
		var all sync.WaitGroup
		defer all.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		open := func(stream string, count, want int, after time.Duration) {
			all.Go(func() {
				began := time.Now()
				if got := s.Collect(ctx, Query{Component: "c", Stream: stream, Count: count, WaitMillis: 1000}); len(got) != want || time.Since(began) != after {
					t.Errorf("the tap of %q has %d tuples after %s, want %d after %s", stream, len(got), time.Since(began), want, after)
				}
			})
			synctest.Wait()
		}
		emit := func(p Point, n int, value string) {
			for range n {
				s.Offer(p, []string{"f"}, []any{value})
			}
		}
		open("", 3, 3, 0)
		open("", 10, 5, time.Second)
		open("inner", 10, 2, time.Second)
		emit(Point{Component: "other", Stream: "default"}, 9, "")
		emit(Point{Component: "c", Stream: "inner", Inner: true}, 2, "")
		emit(Point{Component: "c", Stream: "default"}, 5, "")
		all.Wait()
		open("", MaxCount, MaxBytes/(MaxValue+80)+1, 0)
		emit(Point{Component: "c"}, MaxCount, strings.Repeat("x", MaxValue))
		all.Wait()
		open("", 1, 0, 0)
		for range MaxOpen {
			open("", 1, 0, time.Second)
		}
		if all.Wait(); s.Open() {
			t.Error("a tap is still open")
		}
	})
}

func TestAnOrderCannotBeChanged(t *testing.T) {
	key := []byte("key")
	signed := Order{Component: "c", Count: 1, Topology: "t-1-1", Port: 1}
	signed.Sign(key)
	other := signed
	if other.Topology = "u-1-1"; !signed.Signed(key) || other.Signed(key) || signed.Signed([]byte("wrong")) {
		t.Error("the proof does not depend on exactly the order and the key")
	}
	if signed.Sign(nil); signed.Signed(nil) {
		t.Error("an empty key is accepted")
	}
}
