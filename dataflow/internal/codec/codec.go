// SPDX-License-Identifier: Apache-2.0

package codec

// This file gives a derived encoding its static type.

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"unsafe"
)

// ErrMalformed reports bytes that are not the encoding of a value of the type.
var ErrMalformed = errors.New("malformed value")

// Codec encodes values of one type. An encoding is self-delimiting, and keeps shared pointers and maps shared. Pass pointers into slices or
// long-lived structs, because a pointer to a local variable moves that variable to the heap.
type Codec[T any] struct {
	// Append appends the encoding of *v to dst.
	Append func(dst []byte, v *T) ([]byte, error)
	// Decode overwrites *v and returns the bytes that follow it. It keeps no reference to src or to what *v held.
	Decode func(src []byte, v *T) (rest []byte, err error)
	// Signature describes the encoding. It has the names and types of fields but not the names of types, so a type may be renamed.
	Signature string
	// Flat says that T contains no pointers.
	Flat bool
	// Custom says that T or one of its parts encodes itself.
	Custom bool

	// plain is like coder, but repeats what is shared.
	coder, plain *coder
	targets      []target
}

// For derives the codec of a type. It encodes booleans, numbers, strings, arrays, slices, maps, pointers, time.Time and all fields of
// structs. A type that implements encoding.BinaryUnmarshaler, and BinaryAppender or BinaryMarshaler, encodes itself. The error names the
// field that cannot be encoded.
func For[T any]() (Codec[T], error) {
	t := reflect.TypeFor[T]()
	c, plain, err := codersOf(t)
	if err != nil {
		return Codec[T]{}, err
	}
	return Codec[T]{
		Append:    func(dst []byte, v *T) ([]byte, error) { return c.append(dst, unsafe.Pointer(v), level{}) },
		Decode:    func(src []byte, v *T) ([]byte, error) { return c.decode(src, unsafe.Pointer(v), level{}) },
		Signature: c.signature,
		Flat:      isFlat(t),
		Custom:    slices.ContainsFunc(slices.Collect(maps.Keys(partsOf(t))), encodesItself),
		coder:     c,
		plain:     plain,
		targets:   targetsOf(nil, t, 0),
	}, nil
}

// codersOf returns the coder of a whole value, and one that repeats what is shared.
func codersOf(t reflect.Type) (whole, plain *coder, err error) {
	if plain, err = (deriver{}).derive(t); err != nil {
		return nil, nil, fmt.Errorf("type %v cannot be encoded: %w", t, err)
	}
	if mayShare(t) {
		return tracking(plain), plain, nil
	}
	return plain, plain, nil
}

// AppendCanonical is like Append, but repeats what is shared, so that equal values have equal encodings.
func (c Codec[T]) AppendCanonical(dst []byte, v *T) ([]byte, error) {
	return c.plain.append(dst, unsafe.Pointer(v), level{})
}

// AppendAll appends the encodings of the values, without their number.
func (c Codec[T]) AppendAll(dst []byte, values []T) (_ []byte, err error) {
	if numbers, ok := any(values).([]int64); ok { // the most common keys and accumulators
		for _, n := range numbers {
			dst = binary.AppendVarint(dst, n)
		}
		return dst, nil
	}
	for i := 0; i < len(values) && err == nil; i++ {
		dst, err = c.coder.append(dst, unsafe.Pointer(&values[i]), level{})
	}
	return dst, err
}

// DecodeAll fills values, and returns the bytes that follow them.
func (c Codec[T]) DecodeAll(src []byte, values []T) (rest []byte, err error) {
	for i := 0; i < len(values) && err == nil; i++ {
		src, err = c.coder.decode(src, unsafe.Pointer(&values[i]), level{})
	}
	return src, err
}

// Size estimates the memory of *v in bytes, including what it points to.
func (c Codec[T]) Size(v *T) int {
	return int(unsafe.Sizeof(*v)) + c.coder.indirectSize(unsafe.Pointer(v), 0)
}

// Indirect estimates the memory that *v points to. Unlike Size, it does not copy the codec.
func (c *Codec[T]) Indirect(v *T) int { return c.coder.indirectSize(unsafe.Pointer(v), 0) }

func isFlat(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Array:
		return isFlat(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			if !isFlat(field.Type) {
				return false
			}
		}
		return true
	default:
		return t.Kind() <= reflect.Complex128
	}
}
