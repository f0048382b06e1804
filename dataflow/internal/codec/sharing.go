// SPDX-License-Identifier: Apache-2.0

package codec

// This file keeps pointers and maps shared within one value. They are numbered in the order in which their encodings end, and a
// repetition is encoded as repeatMark and that number. A value that contains itself remains an error.

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"time"
	"unsafe"
)

// repeatMark is a padded varint, with which no count begins.
const repeatMark = "\x80\x00"

// level is a place within the value that is being encoded or decoded. seen is nil if sharing is ignored.
type level struct {
	depth int
	seen  *references
}

func (l level) deeper() level { return level{l.depth + 1, l.seen} }

type reference struct {
	of     reflect.Type
	target unsafe.Pointer
}

// references has the pointers and maps so far. extents is collected only if it is not nil.
type references struct {
	encoded map[reference]int
	decoded []reference
	extents []extent
}

// extent is a range of memory. pointee is its type if a pointer leads to it.
type extent struct {
	from, to uintptr
	pointee  reflect.Type
}

func (l level) note(p unsafe.Pointer, size uintptr, pointee reflect.Type) {
	if l.seen != nil && l.seen.extents != nil && size > 0 {
		l.seen.extents = append(l.seen.extents, extent{uintptr(p), uintptr(p) + size, pointee})
	}
}

// tracking returns the coder of a whole value within which c keeps references shared.
func tracking(c *coder) *coder {
	whole := *c
	whole.append = func(dst []byte, p unsafe.Pointer, _ level) ([]byte, error) {
		return c.append(dst, p, level{seen: new(references)})
	}
	whole.decode = func(src []byte, p unsafe.Pointer, _ level) ([]byte, error) {
		return c.decode(src, p, level{seen: new(references)})
	}
	return &whole
}

// shareable adds repetitions to the coder of a pointer or a map.
func shareable(t reflect.Type, plain coder) coder {
	c := plain
	c.append = func(dst []byte, p unsafe.Pointer, at level) ([]byte, error) {
		r := reference{t, *(*unsafe.Pointer)(p)}
		if at.seen == nil || r.target == nil {
			return plain.append(dst, p, at)
		}
		if number, ok := at.seen.encoded[r]; ok {
			return binary.AppendUvarint(append(dst, repeatMark...), uint64(number)), nil
		}
		if at.seen.encoded == nil {
			at.seen.encoded = map[reference]int{}
		}
		dst, err := plain.append(dst, p, at)
		at.seen.encoded[r] = len(at.seen.encoded)
		return dst, err
	}
	c.decode = func(src []byte, p unsafe.Pointer, at level) ([]byte, error) {
		target := (*unsafe.Pointer)(p)
		if rest, ok := bytes.CutPrefix(src, []byte(repeatMark)); ok {
			number, n := binary.Uvarint(rest)
			if n <= 0 || at.seen == nil || number >= uint64(len(at.seen.decoded)) || !at.seen.decoded[number].of.ConvertibleTo(t) {
				return nil, ErrMalformed
			}
			*target = at.seen.decoded[number].target
			return rest[n:], nil
		}
		src, err := plain.decode(src, p, at)
		if at.seen != nil && *target != nil {
			at.seen.decoded = append(at.seen.decoded, reference{t, *target})
		}
		return src, err
	}
	return c
}

// appendShared sorts a map's entries before it encodes them, because references are numbered in the order of the output.
func (e entries) appendShared(dst []byte, m reflect.Value, at level) (_ []byte, err error) {
	type entry struct {
		order      []byte
		key, value unsafe.Pointer
	}
	all := make([]entry, 0, m.Len())
	for i := m.MapRange(); i.Next(); {
		key, value := reflect.New(e.of.Key()), reflect.New(e.of.Elem())
		key.Elem().SetIterKey(i)
		value.Elem().SetIterValue(i)
		order, err := e.key.append(nil, key.UnsafePointer(), level{depth: at.depth})
		if err != nil {
			return dst, err
		}
		all = append(all, entry{order, key.UnsafePointer(), value.UnsafePointer()})
	}
	slices.SortFunc(all, func(a, b entry) int { return bytes.Compare(a.order, b.order) })
	dst = binary.AppendUvarint(dst, uint64(len(all))+1)
	for i := 0; i < len(all) && err == nil; i++ {
		if dst, err = e.key.append(dst, all[i].key, at); err == nil {
			dst, err = e.value.append(dst, all[i].value, at)
		}
	}
	return dst, err
}

// census says whether a value can contain a type once (1) or more often (2).
type census map[reflect.Type]int

func (c census) add(t reflect.Type, count int) census {
	if c[t] == 2 {
		return c
	}
	c[t] = min(c[t]+count, 2)
	switch kind := t.Kind(); {
	case t == reflect.TypeFor[time.Time]():
	case isList(t):
		c.add(t.Field(0).Type, count)
	case kind == reflect.Struct:
		for field := range t.Fields() {
			c.add(field.Type, count)
		}
	case kind == reflect.Pointer:
		c.add(t.Elem(), count)
	case kind == reflect.Map:
		c.add(t.Key(), 2).add(t.Elem(), 2)
	case kind == reflect.Slice, kind == reflect.Array:
		c.add(t.Elem(), 2)
	}
	return c
}

func partsOf(t reflect.Type) census { return census{}.add(t, 1) }

// mayShare reports whether a value can have the same pointer or map twice.
func mayShare(t reflect.Type) bool {
	for part, count := range partsOf(t) {
		if count > 1 && (part.Kind() == reflect.Pointer || part.Kind() == reflect.Map) {
			return true
		}
	}
	return false
}

// Checker returns a function that refuses a value with a pointer to one of its own fields or elements, which decoding would separate.
// It returns nil if T cannot have such a pointer.
func (c Codec[T]) Checker() func(*T) error {
	parts := partsOf(reflect.TypeFor[T]())
	for t := range parts {
		if t.Kind() == reflect.Pointer && parts[t.Elem()] > 1 {
			return c.checkPointers
		}
	}
	return nil
}

// extentsOf returns the memory of a value in the order of its addresses.
func (c Codec[T]) extentsOf(v *T) ([]extent, error) {
	at := level{seen: &references{extents: []extent{}}}
	at.note(unsafe.Pointer(v), unsafe.Sizeof(*v), nil)
	_, err := c.plain.append(nil, unsafe.Pointer(v), at)
	slices.SortFunc(at.seen.extents, func(a, b extent) int { return cmp.Compare(a.from, b.from) })
	return at.seen.extents, err
}

// Overlaps reports whether two parts of a value, such as two slices, have memory in common, which decoding would separate.
func (c Codec[T]) Overlaps(v *T) bool {
	extents, _ := c.extentsOf(v) // the next encoding reports the error
	for i := 1; i < len(extents); i++ {
		if extents[i].from < extents[i-1].to {
			return true
		}
	}
	return false
}

func (c Codec[T]) checkPointers(v *T) error {
	extents, err := c.extentsOf(v)
	if err != nil {
		return err
	}
	var furthest extent
	for _, x := range extents {
		if pointee := cmp.Or(x.pointee, furthest.pointee); pointee != nil && x.from < furthest.to {
			return fmt.Errorf("a *%v points into another part of the value, and would point to a copy after a restart; keep an index or a copy", pointee)
		}
		if x.to > furthest.to {
			furthest = x
		}
	}
	return nil
}

// Detacher returns a function for one goroutine that replaces a value by a deep copy. It returns nil if a T cannot refer to any part of a
// value of the type owner.
func Detacher[T any](owner reflect.Type) func(*T) {
	owned, refers := partsOf(owner), false
	for t := range partsOf(reflect.TypeFor[T]()) {
		if kind := t.Kind(); kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map {
			refers = refers || owned[t.Elem()] > 0
		} else if kind == reflect.Interface {
			refers = true
		}
	}
	if !refers {
		return nil
	}
	fallback := &cloner{owned: owned, copies: map[original]reflect.Value{}}
	c, err := For[T]()
	if err != nil {
		return func(v *T) { fallback.detach(reflect.ValueOf(v).Elem()) }
	}
	var data []byte
	var clone T
	return func(v *T) {
		if data, err = c.Append(data[:0], v); err == nil {
			_, err = c.Decode(data, &clone)
		}
		if err == nil {
			*v = clone
		} else {
			fallback.detach(reflect.ValueOf(v).Elem())
		}
	}
}
