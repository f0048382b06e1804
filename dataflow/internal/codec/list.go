// SPDX-License-Identifier: Apache-2.0

package codec

// This file implements a sequence that is stored like a slice, but in which an insertion moves only a bounded number of elements.

import (
	"encoding/binary"
	"reflect"
	"slices"
	"sort"
	"unsafe"
)

// maxChunk is the length at which a chunk is divided before it is changed.
const maxChunk = 256

// List is a sequence in chunks. Its zero value is empty. A change invalidates all places and pointers to elements.
type List[T any] struct {
	// No chunk is empty, except for the head of an empty list. tail is nil unless there are further chunks.
	head []T
	tail *[][]T
}

// Place is that of an element, or the end of a list. The zero value is the beginning.
type Place struct{ chunk, index int }

type anyList interface{ isList() }

func (*List[T]) isList() {}

func isList(t reflect.Type) bool { return reflect.PointerTo(t).Implements(reflect.TypeFor[anyList]()) }

func (l *List[T]) lastChunk() int {
	if l.tail == nil {
		return 0
	}
	return len(*l.tail)
}

func (l *List[T]) chunk(i int) *[]T {
	if i == 0 {
		return &l.head
	}
	return &(*l.tail)[i-1]
}

// Empty reports whether the list has no elements.
func (l *List[T]) Empty() bool { return len(l.head) == 0 }

// First returns the first element of a list that is not empty.
func (l *List[T]) First() *T { return &l.head[0] }

// At returns an element, or nil at the end.
func (l *List[T]) At(p Place) *T {
	if c := *l.chunk(p.chunk); p.index < len(c) {
		return &c[p.index]
	}
	return nil
}

// Next returns the place after that of an element.
func (l *List[T]) Next(p Place) Place {
	if p.index++; p.chunk < l.lastChunk() && p.index == len(*l.chunk(p.chunk)) {
		return Place{chunk: p.chunk + 1}
	}
	return p
}

// Search returns the place of the first element that passes a test, which all later ones must pass too.
func (l *List[T]) Search(test func(*T) bool) Place {
	i := sort.Search(l.lastChunk(), func(i int) bool {
		c := *l.chunk(i)
		return test(&c[len(c)-1])
	})
	c := *l.chunk(i)
	return Place{i, sort.Search(len(c), func(j int) bool { return test(&c[j]) })}
}

// SearchBack is like Search, but is faster if the place is near the end.
func (l *List[T]) SearchBack(test func(*T) bool) Place {
	const near = 4
	last := l.lastChunk()
	c := *l.chunk(last)
	for i := len(c); i > max(len(c)-near, 0); i-- {
		if !test(&c[i-1]) {
			return Place{last, i}
		}
	}
	return l.Search(test)
}

// divide shortens the chunk of a place if necessary, and returns the new place. A decoded list has one chunk of any length.
func (l *List[T]) divide(p Place) Place {
	const half = maxChunk / 2
	c := l.chunk(p.chunk)
	if len(*c) < maxChunk {
		return p
	}
	var parts [][]T
	for rest := *c; len(rest) > 0; rest = rest[min(half, len(rest)):] {
		parts = append(parts, slices.Clone(rest[:min(half, len(rest))]))
	}
	if *c = parts[0]; l.tail == nil {
		l.tail = new([][]T)
	}
	*l.tail = slices.Insert(*l.tail, p.chunk, parts[1:]...)
	n := min(p.index/half, len(parts)-1)
	return Place{p.chunk + n, p.index - n*half}
}

// Insert adds an element before a place, and returns it.
func (l *List[T]) Insert(p Place, value T) *T {
	p = l.divide(p)
	c := l.chunk(p.chunk)
	*c = slices.Insert(*c, p.index, value)
	return &(*c)[p.index]
}

// Delete removes an element.
func (l *List[T]) Delete(p Place) {
	if p.index > 0 {
		p = l.divide(p)
	}
	switch c := l.chunk(p.chunk); {
	case len(*c) > 1 && p.index == 0:
		clear((*c)[:1])
		*c = (*c)[1:]
	case len(*c) > 1 || l.tail == nil:
		*c = slices.Delete(*c, p.index, p.index+1)
	case p.chunk == 0:
		tail := *l.tail
		l.head, tail[0], *l.tail = tail[0], nil, tail[1:]
	default:
		*l.tail = slices.Delete(*l.tail, p.chunk-1, p.chunk)
	}
	if l.lastChunk() == 0 {
		l.tail = nil
	}
}

// listHeader has the layout of a List.
type listHeader struct {
	head sliceHeader
	tail *[]sliceHeader
}

func (d deriver) listCoder(t reflect.Type) (coder, error) {
	slice, err := d.sliceCoder(t.Field(0).Type)
	if err != nil {
		return coder{}, err
	}
	e, err := d.elementsOf(t.Field(0).Type)
	return coder{
		signature: slice.signature,
		append: func(dst []byte, p unsafe.Pointer, at level) (_ []byte, err error) {
			l := (*listHeader)(p)
			if l.tail == nil {
				return slice.append(dst, p, at)
			}
			chunks, length := append([]sliceHeader{l.head}, *l.tail...), 0
			for _, c := range chunks {
				length += c.length
			}
			dst = binary.AppendUvarint(dst, uint64(length)+1)
			for i := 0; i < len(chunks) && err == nil; i++ {
				dst, err = e.appendRun(dst, chunks[i].data, chunks[i].length, at.deeper())
			}
			return dst, err
		},
		decode: func(src []byte, p unsafe.Pointer, at level) ([]byte, error) {
			(*listHeader)(p).tail = nil
			return slice.decode(src, p, at)
		},
		indirect: func(p unsafe.Pointer, depth int) int {
			size := slice.indirect(p, depth)
			if tail := (*listHeader)(p).tail; tail != nil {
				for i := range *tail {
					size += slice.indirect(unsafe.Pointer(&(*tail)[i]), depth)
				}
			}
			return size
		},
	}, err
}
