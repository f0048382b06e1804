// SPDX-License-Identifier: Apache-2.0

package avro

// This file compiles the decoder for a writer's schema, a reader's schema and a type. Without a reader's schema, the writer's is both.
//
// By Avro's rules, a branch, a symbol or an element that cannot be resolved fails only the records that have it. So the error of such a part
// becomes its decoder, and the schema as a whole is still accepted.

import (
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// read fills the value at p, which is zero.
type read func(in *input, p unsafe.Pointer) error

// valueReader is for the types that are too rare to be worth a decoder without package reflect.
type valueReader func(in *input, v reflect.Value) error

func readValue(t *gotype.Type, decode valueReader) read {
	return func(in *input, p unsafe.Pointer) error { return decode(in, t.At(p)) }
}

// reading is a part of the data with the value that it fills.
type reading struct {
	writer, reader *node
	into           *gotype.Type
	// unit is the logical type in the tag of the nearest field, which says what an integer counts.
	unit logical
	// union is the reader's, if reader is one of its branches.
	union *node
}

// readers holds the decoders of the records so far, and the types for the values in an interface.
type readers struct {
	records      map[reading]*recordSteps
	list, object *gotype.Type
}

func compileReader(writer, reader *node, t *gotype.Type) (read, error) {
	c := readers{records: map[reading]*recordSteps{}, list: gotype.For[[]any](), object: gotype.For[map[string]any]()}
	return c.compile(reading{writer: writer, reader: reader, into: t})
}

// lazily returns a decoder that reports the error of its compilation.
func (c readers) lazily(r reading) read {
	decode, err := c.compile(r)
	if err != nil {
		return func(*input, unsafe.Pointer) error { return err }
	}
	return decode
}

func (c readers) compile(r reading) (read, error) {
	switch t := r.into; {
	case r.writer.kind == kindUnion:
		return c.branches(r), nil
	case r.reader.kind == kindUnion:
		r.union = r.reader
		r.reader = r.union.branchFor(r.writer)
		if r.reader == nil {
			return nil, fmt.Errorf("the reader's union has no branch for the writer's %v", r.writer)
		}
		return c.compile(r)
	case !r.reader.resolves(r.writer):
		return nil, fmt.Errorf("the writer's %v cannot be resolved to the reader's %v", r.writer, r.reader)
	case r.writer.kind == kindNull:
		return func(*input, unsafe.Pointer) error { return nil }, nil
	case t.Kind == gotype.Nullable && t.Plain().Kind != gotype.Nullable && !isWrapperRecord(r.reader, t):
		r.into = t.Elem
		inner, err := c.compile(r)
		return func(in *input, p unsafe.Pointer) error { return inner(in, t.Hold(p)) }, err
	case t.Kind == gotype.Any && t.Go.NumMethod() == 0 && r.writer.kind.in(kindRecord, kindMap, kindArray):
		r.into = c.object
		if r.writer.kind == kindArray {
			r.into = c.list
		}
		inner, err := c.compile(r)
		return through(r.into.Go, inner), err
	case r.writer.kind == kindArray && (t.Kind == gotype.List || t.Kind == gotype.Bytes):
		return c.elements(r), nil
	case r.writer.kind == kindMap && t.Kind == gotype.Map && t.Key.Kind == gotype.String:
		return c.entries(r), nil
	case r.writer.kind == kindRecord && (r.writer.meaning != variableDecimal || !takesDecimal(t)):
		return c.record(r)
	}
	return readLeaf(r)
}

// isWrapperRecord reports whether a record has the fields of a wrapper such as sql.NullString, and not those of its value.
func isWrapperRecord(n *node, t *gotype.Type) bool {
	return t.Wrapper && n.find("Valid", nil) >= 0 && n.find(t.Go.Field(0).Name, nil) >= 0
}

// through decodes into a value of another type, and then stores that in an interface.
func through(of reflect.Type, inner read) read {
	return func(in *input, p unsafe.Pointer) error {
		value := reflect.New(of)
		err := inner(in, value.UnsafePointer())
		*(*any)(p) = value.Elem().Interface()
		return err
	}
}

// resolves reports whether a reader's schema matches a writer's, leaving their parts aside.
func (n *node) resolves(writer *node) bool {
	if n.kind == writer.kind {
		isAlias := func(alias string) bool { return shortName(alias) == shortName(writer.name) }
		return n.size == writer.size && (isAlias(n.name) || slices.ContainsFunc(n.aliases, isAlias))
	}
	numbers := []kind{kindInt, kindLong, kindFloat, kindDouble}
	from := slices.Index(numbers, writer.kind)
	return from >= 0 && from < slices.Index(numbers, n.kind) || n.kind.in(kindString, kindBytes) && writer.kind.in(kindString, kindBytes)
}

// branchFor returns the branch of a reader's union that matches best, or nil.
func (n *node) branchFor(writer *node) *node {
	for _, matches := range []func(*node) bool{
		func(b *node) bool { return b == writer },
		func(b *node) bool { return b.kind == writer.kind && b.name == writer.name },
		func(b *node) bool { return b.kind == writer.kind && b.resolves(writer) },
		func(b *node) bool { return b.resolves(writer) },
	} {
		if at := slices.IndexFunc(n.branches, matches); at >= 0 {
			return n.branches[at]
		}
	}
	return nil
}

func (c readers) branches(r reading) read {
	var decoders []read
	for _, branch := range r.writer.branches {
		r.writer = branch
		decoders = append(decoders, c.lazily(r))
	}
	return func(in *input, p unsafe.Pointer) error {
		branch, err := in.index(len(decoders))
		if err != nil {
			return err
		}
		return decoders[branch](in, p)
	}
}

// elementOf also describes the bytes of a slice or an array.
func elementOf(t *gotype.Type) *gotype.Type {
	if t.Elem == nil {
		return gotype.Of(t.Go.Elem())
	}
	return t.Elem
}

// maxReserved is the most elements for which a slice grows before they have been read.
const maxReserved = 64

func (c readers) elements(r reading) read {
	t := r.into
	element := c.lazily(reading{writer: r.writer.items, reader: r.reader.items, into: elementOf(t), unit: r.unit})
	if t.Go.Kind() == reflect.Array {
		return readArray(t.Go, element)
	}
	stride := t.Go.Elem().Size()
	empty := gotype.Slice{First: reflect.MakeSlice(t.Go, 0, 0).UnsafePointer()}
	grow := growerOf(t)
	return func(in *input, p unsafe.Pointer) error {
		list := (*gotype.Slice)(p)
		*list = empty
		for {
			count, err := in.block()
			if count == 0 {
				return err
			}
			for ; count > 0; count-- {
				if list.Len == list.Cap {
					grow(p, min(count, maxReserved))
				}
				list.Len++
				if err := element(in, unsafe.Add(list.First, uintptr(list.Len-1)*stride)); err != nil {
					return err
				}
			}
		}
	}
}

// growerOf returns the function that makes room for more elements in a slice.
func growerOf(t *gotype.Type) func(p unsafe.Pointer, more int) {
	switch t.Go.Elem().Kind() {
	case reflect.String:
		return growSlice[string]
	case reflect.Int64, reflect.Float64:
		return growSlice[int64]
	default:
		return func(p unsafe.Pointer, more int) { t.At(p).Grow(more) }
	}
}

func growSlice[E any](p unsafe.Pointer, more int) {
	list := (*[]E)(p)
	if len(*list) == 0 {
		*list = make([]E, 0, more)
		return
	}
	*list = slices.Grow(*list, more)
}

func readArray(t reflect.Type, element read) read {
	elementsAt := gotype.Elements(t)
	errLength := fmt.Errorf("the array does not have the length of %v; use a slice", t)
	return func(in *input, p unsafe.Pointer) error {
		all := elementsAt(p)
		count := 0
		err := in.each(func() error {
			count++
			if count > all.Len {
				return errLength
			}
			return element(in, all.At(count-1))
		})
		if err == nil && count != all.Len {
			return errLength
		}
		return err
	}
}

func (c readers) entries(r reading) read {
	t := r.into
	decode := c.lazily(reading{writer: r.writer.items, reader: r.reader.items, into: t.Elem, unit: r.unit})
	switch t.Go {
	case reflect.TypeFor[map[string]string]():
		return readEntries[string](decode)
	case reflect.TypeFor[map[string]int64]():
		return readEntries[int64](decode)
	}
	return readValue(t, func(in *input, v reflect.Value) error {
		v.Set(reflect.MakeMap(t.Go))
		key := reflect.New(t.Key.Go).Elem()
		value := reflect.New(t.Elem.Go).Elem()
		return in.each(func() error {
			if err := readString(in, gotype.Address(key)); err != nil {
				return err
			}
			value.SetZero()
			err := decode(in, gotype.Address(value))
			v.SetMapIndex(key, value)
			return err
		})
	})
}

func readEntries[V any](decode read) read {
	return func(in *input, p unsafe.Pointer) error {
		entries := map[string]V{}
		*(*map[string]V)(p) = entries
		var zero, value V
		return in.each(func() error {
			key, err := in.text()
			if err != nil {
				return err
			}
			value = zero
			err = decode(in, unsafe.Pointer(&value))
			entries[in.texts.CopyOf(key)] = value
			return err
		})
	}
}
