// SPDX-License-Identifier: Apache-2.0

package codec

// This file brings what a value points to into the processor's cache.

import (
	"reflect"
	"unsafe"
)

// maxTargets limits the fields that Prefetch follows.
const maxTargets = 8

// target is a field that begins with an address. If counted is set, a length follows that, and may be 0.
type target struct {
	offset  uintptr
	counted bool
}

func targetsOf(targets []target, t reflect.Type, offset uintptr) []target {
	switch kind := t.Kind(); {
	case len(targets) == maxTargets, encodesItself(t): // what such a type points to may be shared, as the location of a time is
	case kind == reflect.Struct:
		for field := range t.Fields() {
			targets = targetsOf(targets, field.Type, offset+field.Offset)
		}
	case kind == reflect.String, (kind == reflect.Slice || kind == reflect.Pointer) && t.Elem().Size() > 0:
		targets = append(targets, target{offset, kind != reflect.Pointer})
	}
	return targets
}

// Prefetch reads the first byte behind the strings, slices and pointers in the fields of *v, and returns their sum. In a loop over many
// values, the cache misses of these reads overlap, which those of an encoding cannot.
func (c *Codec[T]) Prefetch(v *T) (sum byte) {
	for _, t := range c.targets {
		field := unsafe.Add(unsafe.Pointer(v), t.offset)
		if p := *(**byte)(field); p != nil && (!t.counted || len(*(*string)(field)) > 0) {
			sum += *p
		}
	}
	return sum
}
