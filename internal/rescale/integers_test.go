// SPDX-License-Identifier: Apache-2.0

// This file tests keys with negative integers, whose tasks depend on the type that they had in the tuples.

package rescale

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/gust-stream/gust/worker/grouping"
)

func TestNegativeIntegersGoWhereTheGroupingSendsThem(t *testing.T) {
	const to = 8
	for name, values := range map[string]func(n int32) []any{
		"Integer":      func(n int32) []any { return []any{n} },
		"Long":         func(n int32) []any { return []any{int64(n)} },
		"TwoFields":    func(n int32) []any { return []any{"eu", n} },
		"IntegerInMap": func(n int32) []any { return []any{map[string]any{"n": n}} },
	} {
		key := func(n int32) []byte {
			var value any = values(n)
			if len(values(n)) == 1 {
				value = values(n)[0]
			}
			text, _ := json.Marshal(value)
			return text
		}
		for _, from := range []int32{2, 3} {
			for _, lowest := range []int32{-100, 0} { // The sample need not have a negative key.
				s := make(sample, from)
				for n := lowest; n < 100; n++ {
					s.add(int(grouping.Index(values(n), from)), key(n))
				}
				format, err := infer(s, "json", to)
				if err != nil {
					t.Fatalf("%s on %d tasks: %v", name, from, err)
				}
				for n := int32(-100); n < 100; n++ {
					got, err := newPlacer(format, "json", from, to).place(int(grouping.Index(values(n), from)), key(n))
					if undecided := errors.Is(err, errIntegerBits) && lowest == 0 && from == 3; !undecided && (err != nil || got != int(grouping.Index(values(n), to))) {
						t.Fatalf("%s on %d tasks: %s went to task %d: %v", name, from, key(n), got, err)
					}
				}
			}
		}
	}
}

func TestTheSizeOfIntegersIsNeverGuessed(t *testing.T) {
	key := []byte("-7")
	format, err := infer(sample{{key}}, "json", 4)
	if err != nil {
		t.Fatal(err)
	}
	if task, err := newPlacer(format, "json", 1, 4).place(0, key); !errors.Is(err, errIntegerBits) {
		t.Errorf("the key of a single task went to task %d: %v", task, err)
	}
	for bits, value := range map[int32]any{32: int32(-7), 64: int64(-7)} {
		format.integers.Store(bits)
		if task, err := newPlacer(format, "json", 1, 4).place(0, key); err != nil || task != int(grouping.Index([]any{value}, 4)) {
			t.Errorf("with %d bits, the key went to task %d: %v", bits, task, err)
		}
	}
	if _, err := infer(sample{{key}, {key}}, "json", 4); err == nil {
		t.Error("one key was accepted on two tasks")
	}
}
