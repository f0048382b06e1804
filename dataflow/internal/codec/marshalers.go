// SPDX-License-Identifier: Apache-2.0

package codec

// This file lets a type encode itself. Its bytes are stored as a string is.

import (
	"bytes"
	"encoding"
	"fmt"
	"reflect"
	"unsafe"
)

// encodesItself reports whether a type has the methods of package encoding. A struct that may have inherited them, for example from an
// embedded time.Time, does not count, because they would leave out its other fields.
func encodesItself(t reflect.Type) bool {
	unmarshaler := reflect.TypeFor[encoding.BinaryUnmarshaler]()
	if t.Kind() == reflect.Struct {
		for field := range t.Fields() {
			if field.Anonymous && (field.Type.Implements(unmarshaler) || reflect.PointerTo(field.Type).Implements(unmarshaler)) {
				return false
			}
		}
	}
	p := reflect.PointerTo(t)
	return p.Implements(unmarshaler) &&
		(p.Implements(reflect.TypeFor[encoding.BinaryAppender]()) || p.Implements(reflect.TypeFor[encoding.BinaryMarshaler]()))
}

// marshalerCoder has a signature that says nothing about the type's fields, so such a type can change between builds as long as it reads
// its earlier encodings.
func marshalerCoder(t reflect.Type) coder {
	c := coder{
		signature: "binary",
		append: func(dst []byte, p unsafe.Pointer, _ level) ([]byte, error) {
			data, err := marshal(reflect.NewAt(t, p).Interface())
			if err != nil {
				return dst, fmt.Errorf("encode a %v: %w", t, err)
			}
			return appendText(dst, data), nil
		},
		decode: func(src []byte, p unsafe.Pointer, _ level) ([]byte, error) {
			data, rest, err := cutText(src)
			if err != nil {
				return nil, err
			}
			v := reflect.NewAt(t, p)
			v.Elem().SetZero()
			unmarshaler, _ := reflect.TypeAssert[encoding.BinaryUnmarshaler](v)
			if err := unmarshaler.UnmarshalBinary(bytes.Clone(data)); err != nil {
				return nil, fmt.Errorf("decode a %v: %w", t, err)
			}
			return rest, nil
		},
	}
	if !isFlat(t) {
		c.indirect = func(p unsafe.Pointer, _ int) int {
			data, _ := marshal(reflect.NewAt(t, p).Interface()) // the next encoding reports the error
			return len(data)
		}
	}
	return c
}

func marshal(v any) ([]byte, error) {
	if m, ok := v.(encoding.BinaryMarshaler); ok {
		return m.MarshalBinary()
	}
	appender, _ := v.(encoding.BinaryAppender)
	return appender.AppendBinary(nil)
}
