// SPDX-License-Identifier: Apache-2.0

package codec

// This file encodes pointers, slices and maps. Each begins with a varint that is 0 for nil, and otherwise one more than the number of
// values that follow. A map's entries are sorted by their encoding.

import (
	"bytes"
	"encoding/binary"
	"errors"
	"reflect"
	"slices"
	"unsafe"
)

// mapOverhead estimates the memory of a map apart from its entries, in bytes.
const mapOverhead = 64

var errEmptyElements = errors.New("a slice of elements without data has no encoding")

// cutCount reads the beginning of a pointer, slice or map. count is -1 for nil. It cannot exceed the remaining bytes by more than the one
// value that may be empty, so memory follows the bytes that were received.
func cutCount(src []byte, at level) (count int, rest []byte, err error) {
	stated, n := binary.Uvarint(src)
	if n <= 0 || stated > uint64(len(src)-n)+2 || at.depth >= maxDepth {
		return 0, nil, ErrMalformed
	}
	return int(stated) - 1, src[n:], nil
}

func (d deriver) pointerCoder(t reflect.Type) (coder, error) {
	elem := t.Elem()
	c, err := d.derive(elem)
	return coder{
		signature: "*" + c.signature,
		append: func(dst []byte, p unsafe.Pointer, at level) ([]byte, error) {
			switch target := *(*unsafe.Pointer)(p); {
			case at.depth >= maxDepth:
				return dst, errDepth
			case target == nil:
				return append(dst, 0), nil
			default:
				at.note(target, elem.Size(), elem)
				return c.append(append(dst, 2), target, at.deeper())
			}
		},
		decode: func(src []byte, p unsafe.Pointer, at level) ([]byte, error) {
			*(*unsafe.Pointer)(p) = nil
			count, src, err := cutCount(src, at)
			if err != nil || count < 0 {
				return src, err
			}
			if count != 1 {
				return nil, ErrMalformed
			}
			*(*unsafe.Pointer)(p) = reflect.New(elem).UnsafePointer()
			return c.decode(src, *(*unsafe.Pointer)(p), at.deeper())
		},
		indirect: func(p unsafe.Pointer, depth int) int {
			if target := *(*unsafe.Pointer)(p); target != nil {
				return int(elem.Size()) + c.indirectSize(target, depth+1)
			}
			return 0
		},
	}, err
}

// sliceHeader has the layout of a slice.
type sliceHeader struct {
	data             unsafe.Pointer
	length, capacity int
}

func (d deriver) sliceCoder(t reflect.Type) (coder, error) {
	e, err := d.elementsOf(t)
	if err == nil && e.size == 0 {
		err = errEmptyElements
	}
	return coder{
		signature: "[]" + e.signature,
		append: func(dst []byte, p unsafe.Pointer, at level) ([]byte, error) {
			switch s := (*sliceHeader)(p); {
			case at.depth >= maxDepth:
				return dst, errDepth
			case s.data == nil:
				return append(dst, 0), nil
			default:
				at.note(s.data, uintptr(s.length*e.size), nil)
				return e.appendRun(binary.AppendUvarint(dst, uint64(s.length)+1), s.data, s.length, at.deeper())
			}
		},
		decode: func(src []byte, p unsafe.Pointer, at level) ([]byte, error) {
			*(*sliceHeader)(p) = sliceHeader{}
			count, src, err := cutCount(src, at)
			switch {
			case err != nil || count < 0:
				return src, err
			case count == 0:
				*(*[]byte)(p) = []byte{}
			case e.raw:
				*(*[]byte)(p) = make([]byte, count)
			default:
				return e.decodeGrowing(src, t, p, count, at.deeper())
			}
			return e.decodeRun(src, (*sliceHeader)(p).data, count, at.deeper())
		},
		indirect: func(p unsafe.Pointer, depth int) int {
			s := (*sliceHeader)(p)
			return s.capacity*e.size + e.indirectRun(s.data, s.length, depth+1)
		},
	}, err
}

// decodeGrowing appends count elements to an empty slice. It allocates in steps, because each of many nested slices could claim all the
// remaining bytes.
func (e elements) decodeGrowing(src []byte, t reflect.Type, p unsafe.Pointer, count int, at level) (_ []byte, err error) {
	const firstStep = 32
	for s := (*sliceHeader)(p); s.length < count && err == nil; {
		step := min(count-s.length, max(s.length, firstStep))
		reflect.NewAt(t, p).Elem().Grow(step)
		src, err = e.decodeRun(src, unsafe.Add(s.data, s.length*e.size), step, at)
		s.length += step
	}
	return src, err
}

// entries encodes maps of one type.
type entries struct {
	of         reflect.Type
	key, value *coder
	// timeKeys says that the keys contain times, and refers that the entries contain pointers or maps.
	timeKeys, refers bool
}

func (d deriver) mapCoder(t reflect.Type) (_ coder, err error) {
	e := entries{of: t, timeKeys: comparesTimes(t.Key()), refers: mayShare(reflect.SliceOf(t.Key())) || mayShare(reflect.SliceOf(t.Elem()))}
	if e.key, err = d.derive(t.Key()); err != nil {
		return coder{}, err
	}
	if e.value, err = d.derive(t.Elem()); err != nil {
		return coder{}, err
	}
	return coder{signature: "map[" + e.key.signature + "]" + e.value.signature, append: e.append, decode: e.decode, indirect: e.indirect}, nil
}

// each calls visit with the addresses of a copy of each entry, until it returns an error.
func (e entries) each(m reflect.Value, visit func(key, value unsafe.Pointer) error) (err error) {
	key, value := reflect.New(e.of.Key()), reflect.New(e.of.Elem())
	for entry := m.MapRange(); err == nil && entry.Next(); {
		key.Elem().SetIterKey(entry)
		value.Elem().SetIterValue(entry)
		err = visit(key.UnsafePointer(), value.UnsafePointer())
	}
	return err
}

func (e entries) append(dst []byte, p unsafe.Pointer, at level) ([]byte, error) {
	m := reflect.NewAt(e.of, p).Elem()
	switch {
	case at.depth >= maxDepth:
		return dst, errDepth
	case m.IsNil():
		return append(dst, 0), nil
	}
	if err := e.checkTimeKeys(m, at); err != nil {
		return dst, err
	}
	if e.refers && at.seen != nil {
		return e.appendShared(dst, m, at.deeper())
	}
	encoded := make([][]byte, 0, m.Len())
	var buffer []byte
	err := e.each(m, func(key, value unsafe.Pointer) (err error) {
		start := len(buffer)
		if buffer, err = e.key.append(buffer, key, at.deeper()); err == nil {
			buffer, err = e.value.append(buffer, value, at.deeper())
		}
		encoded = append(encoded, buffer[start:])
		return err
	})
	slices.SortFunc(encoded, bytes.Compare)
	dst = binary.AppendUvarint(dst, uint64(len(encoded))+1)
	for _, entry := range encoded {
		dst = append(dst, entry...)
	}
	return dst, err
}

func (e entries) decode(src []byte, p unsafe.Pointer, at level) ([]byte, error) {
	m := reflect.NewAt(e.of, p).Elem()
	m.SetZero()
	count, src, err := cutCount(src, at)
	if err != nil || count < 0 {
		return src, err
	}
	m.Set(reflect.MakeMap(e.of))
	key, value := reflect.New(e.of.Key()), reflect.New(e.of.Elem())
	for range count {
		if src, err = e.key.decode(src, key.UnsafePointer(), at.deeper()); err != nil {
			return nil, err
		}
		if src, err = e.value.decode(src, value.UnsafePointer(), at.deeper()); err != nil {
			return nil, err
		}
		m.SetMapIndex(key.Elem(), value.Elem())
	}
	return src, nil
}

// indirect takes one entry for typical, because estimates are made far more often than encodings.
func (e entries) indirect(p unsafe.Pointer, depth int) int {
	m := reflect.NewAt(e.of, p).Elem()
	if m.IsNil() {
		return 0
	}
	size := 2 * int(e.of.Key().Size()+e.of.Elem().Size())
	if e.key.indirect != nil || e.value.indirect != nil {
		_ = e.each(m, func(key, value unsafe.Pointer) error {
			size += e.key.indirectSize(key, depth+1) + e.value.indirectSize(value, depth+1)
			return errors.ErrUnsupported // any error ends the iteration
		})
	}
	return mapOverhead + m.Len()*size
}
