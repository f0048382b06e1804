// SPDX-License-Identifier: Apache-2.0

// This file estimates the memory that a tuple takes.

package tuple

import "reflect"

const (
	// tupleBytes is the memory of a tuple without values, and valueBytes that of a value without its content.
	tupleBytes = 96
	valueBytes = 16
	// maxDepth ends the estimate of a value that contains itself.
	maxDepth = 8
)

// Size estimates the bytes that a tuple keeps in memory.
func (t *Tuple) Size() int {
	size := tupleBytes
	for _, value := range t.Values {
		size += sizeOf(value, maxDepth)
	}
	return size
}

func sizeOf(value any, depth int) int {
	switch v := value.(type) {
	case string:
		return valueBytes + len(v)
	case []byte:
		return valueBytes + len(v)
	case nil, int64, int32, int, float64, bool:
		return valueBytes
	}
	return valueBytes + contentOf(reflect.ValueOf(value), depth)
}

// contentOf covers lists, maps, and the structs in which Java's objects are passed on.
func contentOf(v reflect.Value, depth int) (size int) {
	if depth == 0 {
		return 0
	}
	switch v.Kind() { //nolint:exhaustive // The others have no content.
	case reflect.String:
		return v.Len()
	case reflect.Interface:
		return valueBytes + contentOf(v.Elem(), depth)
	case reflect.Pointer:
		return contentOf(v.Elem(), depth-1)
	case reflect.Slice:
		if kind := v.Type().Elem().Kind(); kind <= reflect.Complex128 {
			return v.Len() * int(v.Type().Elem().Size())
		}
		for i := range v.Len() {
			size += contentOf(v.Index(i), depth-1)
		}
	case reflect.Map:
		for key, element := range v.Seq2() {
			size += contentOf(key, depth-1) + contentOf(element, depth-1)
		}
	case reflect.Struct:
		for _, field := range v.Fields() {
			size += contentOf(field, depth-1)
		}
	}
	return size
}
