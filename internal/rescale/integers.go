// SPDX-License-Identifier: Apache-2.0

// This file finds out whether the integers in keys were grouped as Integers or as Longs, which only Kryo records. The two have different
// hash codes for negative numbers. A child process emits an Integer if the number fits, and Java and Go components may emit either.

package rescale

import (
	"errors"
	"math"
	"sync/atomic"
)

var errIntegerBits = errors.New("it has a negative integer, and the state does not show whether the tuples had that as an Integer or as a Long; " +
	"add --integer-bits 32 for an Integer or an int32, which is also what Python components emit, or else --integer-bits 64")

// integerBits is the size of the grouped integers of one component: 32, 64, or 0 until a key has shown it. It holds for all keys, so that a
// key can never be accepted on two tasks. It is safe for concurrent use.
type integerBits struct{ atomic.Int32 }

// choose returns a key's tasks: wide if its integers are Longs, or narrow if they are Integers.
func (b *integerBits) choose(wide, narrow keyTasks, task int32) (keyTasks, error) {
	switch {
	case wide.old == task && narrow.old != task:
		b.CompareAndSwap(0, 64)
	case wide.old != task && narrow.old == task:
		b.CompareAndSwap(0, 32)
	}
	switch bits := b.Load(); {
	case bits == 32:
		return narrow, nil
	case bits == 0 && wide.old == task && wide.next != narrow.next:
		return keyTasks{}, errIntegerBits
	}
	return wide, nil
}

// narrowAll replaces, in place, each negative Long that fits an Integer, and reports whether there was one.
func narrowAll(values []any) (changed bool) {
	for i := range values {
		changed = narrowOne(&values[i]) || changed
	}
	return changed
}

func narrowOne(value *any) (changed bool) {
	switch v := (*value).(type) {
	case int64:
		if v < 0 && v >= math.MinInt32 {
			*value, changed = int32(v), true
		}
	case []any:
		changed = narrowAll(v)
	case map[string]any:
		for name, element := range v {
			if narrowOne(&element) {
				v[name], changed = element, true
			}
		}
	}
	return changed
}
