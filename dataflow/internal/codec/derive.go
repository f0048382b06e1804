// SPDX-License-Identifier: Apache-2.0

package codec

// This file chooses the encoding of a type, and encodes structs and arrays as their parts in order.

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unsafe"
)

// maxDepth limits the nesting of pointers, slices and maps. It ends the encoding of a value that contains itself.
const maxDepth = 10000

// maxSizeDepth is the level of nesting below which estimates of memory ignore a value.
const maxSizeDepth = 12

var errDepth = fmt.Errorf("the value contains itself, or is nested more than %d levels deep", maxDepth)

// coder encodes the value at an address.
type coder struct {
	append func(dst []byte, p unsafe.Pointer, at level) ([]byte, error)
	decode func(src []byte, p unsafe.Pointer, at level) ([]byte, error)
	// indirect estimates the memory that the value points to. It is nil if there is none.
	indirect  func(p unsafe.Pointer, depth int) int
	signature string
}

func (c *coder) indirectSize(p unsafe.Pointer, depth int) int {
	if c.indirect == nil || depth >= maxSizeDepth {
		return 0
	}
	return c.indirect(p, depth)
}

// deriver holds the coders of the types that enclose the one being derived, so that a recursive type can refer to them.
type deriver map[reflect.Type]*coder

func (d deriver) derive(t reflect.Type) (*coder, error) {
	if c := d[t]; c != nil {
		return c, nil
	}
	// Until it is complete, the coder has the signature of a reference to an enclosing type.
	c := &coder{signature: "^" + strconv.Itoa(len(d))}
	d[t] = c
	defer delete(d, t)
	var err error
	switch kind := t.Kind(); {
	case t == reflect.TypeFor[time.Time]():
		*c = timeCoder()
	case isList(t):
		*c, err = d.listCoder(t)
	case encodesItself(t):
		*c = marshalerCoder(t)
	case kind <= reflect.Complex128 || kind == reflect.String:
		*c = scalarCoder(kind)
	case kind == reflect.Struct:
		*c, err = d.structCoder(t)
	case kind == reflect.Array:
		*c, err = d.arrayCoder(t)
	case kind == reflect.Slice:
		*c, err = d.sliceCoder(t)
	case kind == reflect.Map:
		*c, err = d.mapCoder(t)
		*c = shareable(t, *c)
	case kind == reflect.Pointer:
		*c, err = d.pointerCoder(t)
		*c = shareable(t, *c)
	default:
		err = fmt.Errorf("%v has no encoding; use a concrete type, or add the methods MarshalBinary and UnmarshalBinary", t)
	}
	return c, err
}

// part is a field of a struct.
type part struct {
	*coder
	offset uintptr
}

func (d deriver) structCoder(t reflect.Type) (coder, error) {
	var parts, referring []part
	var names []string
	for field := range t.Fields() {
		if field.Name == "_" {
			continue
		}
		c, err := d.derive(field.Type)
		if err != nil {
			return coder{}, fmt.Errorf("field %s: %w", field.Name, err)
		}
		parts, names = append(parts, part{c, field.Offset}), append(names, field.Name+" "+c.signature)
		if !isFlat(field.Type) {
			referring = append(referring, part{c, field.Offset})
		}
	}
	c := coder{
		signature: "{" + strings.Join(names, "; ") + "}",
		append: func(dst []byte, p unsafe.Pointer, at level) (_ []byte, err error) {
			for i := 0; i < len(parts) && err == nil; i++ {
				dst, err = parts[i].append(dst, unsafe.Add(p, parts[i].offset), at)
			}
			return dst, err
		},
		decode: func(src []byte, p unsafe.Pointer, at level) (_ []byte, err error) {
			for i := 0; i < len(parts) && err == nil; i++ {
				src, err = parts[i].decode(src, unsafe.Add(p, parts[i].offset), at)
			}
			return src, err
		},
	}
	if !isFlat(t) {
		c.indirect = func(p unsafe.Pointer, depth int) (size int) {
			for _, f := range referring {
				size += f.indirectSize(unsafe.Add(p, f.offset), depth)
			}
			return size
		}
	}
	return c, nil
}

func (d deriver) arrayCoder(t reflect.Type) (coder, error) {
	e, err := d.elementsOf(t)
	if err != nil {
		return coder{}, err
	}
	n := t.Len()
	return coder{
		signature: "[" + strconv.Itoa(n) + "]" + e.signature,
		append:    func(dst []byte, p unsafe.Pointer, at level) ([]byte, error) { return e.appendRun(dst, p, n, at) },
		decode:    func(src []byte, p unsafe.Pointer, at level) ([]byte, error) { return e.decodeRun(src, p, n, at) },
		indirect:  func(p unsafe.Pointer, depth int) int { return e.indirectRun(p, n, depth) },
	}, nil
}

// elements encodes consecutive elements of an array or a slice.
type elements struct {
	*coder
	size int
	// raw says that each element is a byte and is encoded as that byte.
	raw bool
}

func (d deriver) elementsOf(t reflect.Type) (elements, error) {
	c, err := d.derive(t.Elem())
	return elements{coder: c, size: int(t.Elem().Size()), raw: c.signature == "uint8"}, err
}

func (e elements) appendRun(dst []byte, p unsafe.Pointer, n int, at level) (_ []byte, err error) {
	if e.raw {
		return append(dst, unsafe.Slice((*byte)(p), n)...), nil
	}
	for i := 0; i < n && err == nil; i++ {
		dst, err = e.append(dst, unsafe.Add(p, i*e.size), at)
	}
	return dst, err
}

func (e elements) decodeRun(src []byte, p unsafe.Pointer, n int, at level) (_ []byte, err error) {
	if e.raw {
		if len(src) < n {
			return nil, ErrMalformed
		}
		return src[copy(unsafe.Slice((*byte)(p), n), src):], nil
	}
	for i := 0; i < n && err == nil; i++ {
		src, err = e.decode(src, unsafe.Add(p, i*e.size), at)
	}
	return src, err
}

func (e elements) indirectRun(p unsafe.Pointer, n, depth int) (size int) {
	for i := 0; i < n && e.indirect != nil && depth < maxSizeDepth; i++ {
		size += e.indirect(unsafe.Add(p, i*e.size), depth)
	}
	return size
}
