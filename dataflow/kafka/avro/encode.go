// SPDX-License-Identifier: Apache-2.0

package avro

// This file compiles the encoder for a schema and a type.

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"sync"
	"unsafe"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// write appends the value at p. depth counts the records around it.
type write func(dst []byte, p unsafe.Pointer, depth int) ([]byte, error)

// valueWriter is for the types that are too rare to be worth an encoder without package reflect.
type valueWriter func(dst []byte, v reflect.Value, depth int) ([]byte, error)

func writeValue(t *gotype.Type, encode valueWriter) write {
	return func(dst []byte, p unsafe.Pointer, depth int) ([]byte, error) { return encode(dst, t.At(p), depth) }
}

// writing is a value with its part of the schema.
type writing struct {
	schema *node
	from   *gotype.Type
	// unit is the logical type in the tag of the nearest field, which says what an integer counts.
	unit logical
}

// writers holds the encoders of the records so far.
type writers struct {
	records   map[writing]*recordWriter
	calendars gotype.Calendars
	// partial says that the values for which the schema has no field may be left out.
	partial bool
}

func newWriters(calendars gotype.Calendars, partial bool) writers {
	return writers{records: map[writing]*recordWriter{}, calendars: calendars, partial: partial}
}

var errNil = errors.New("it is null, which its schema does not allow; add null to its type there")

func (c writers) compile(w writing) (write, error) {
	n := w.schema
	switch t := w.from; {
	case t.Kind == gotype.Any:
		return writeValue(t, c.dynamic(w)), nil
	case t.Kind == gotype.Nullable && t.Plain().Kind != gotype.Nullable && !holdsWrapper(n, t):
		return c.nullable(w)
	case n.kind == kindUnion:
		return c.union(w)
	case n.kind == kindArray && (t.Kind == gotype.List || t.Kind == gotype.Bytes):
		return c.elements(w)
	case n.kind == kindMap && t.Kind == gotype.Map && t.Key.Kind == gotype.String:
		return c.entries(w)
	case n.kind == kindRecord && (n.meaning != variableDecimal || !takesDecimal(t)):
		return c.record(w)
	}
	return c.leaf(w)
}

func holdsWrapper(n *node, t *gotype.Type) bool {
	return isWrapperRecord(n, t) || slices.ContainsFunc(n.branches, func(b *node) bool { return isWrapperRecord(b, t) })
}

func appendNull(dst []byte, n *node) ([]byte, error) {
	if n.kind == kindNull {
		return dst, nil
	}
	if branch := n.nullBranch(); branch >= 0 {
		return binary.AppendVarint(dst, int64(branch)), nil
	}
	return nil, errNil
}

func (c writers) nullable(w writing) (write, error) {
	t := w.from
	w.from = t.Elem
	inner, err := c.compile(w)
	if err != nil && w.schema.kind != kindNull {
		return nil, err
	}
	null, nullErr := appendNull(nil, w.schema)
	return func(dst []byte, p unsafe.Pointer, depth int) ([]byte, error) {
		value := t.Held(p)
		switch {
		case value == nil:
			return append(dst, null...), nullErr
		case err != nil:
			return nil, err
		}
		return inner(dst, value, depth)
	}, nil
}

// dynamic compiles an encoder for each type that an interface turns out to hold.
func (c writers) dynamic(w writing) valueWriter {
	var known sync.Map
	return func(dst []byte, v reflect.Value, depth int) ([]byte, error) {
		if v.IsNil() {
			return appendNull(dst, w.schema)
		}
		cached, _ := known.Load(v.Elem().Type())
		encode, found := cached.(write)
		if !found {
			var err error
			if encode, err = newWriters(c.calendars, c.partial).compile(writing{w.schema, gotype.Of(v.Elem().Type()), w.unit}); err != nil {
				return nil, err
			}
			known.Store(v.Elem().Type(), encode)
		}
		if depth > maxDepth {
			return nil, errTooDeep
		}
		return encode(dst, gotype.Address(v.Elem()), depth+1)
	}
}

// choice is a branch that a type fits.
type choice struct {
	index  int
	encode write
}

func (c choice) write(dst []byte, p unsafe.Pointer, depth int) ([]byte, error) {
	return c.encode(binary.AppendVarint(dst, int64(c.index)), p, depth)
}

// union writes the first branch that takes the value. It begins with the type's own.
func (c writers) union(w writing) (write, error) {
	t := w.from
	var choices []choice
	var firstErr error
	for i, branch := range w.schema.branches {
		encode, err := c.compile(writing{branch, t, w.unit})
		switch {
		case branch.kind == kindNull:
		case err != nil:
			firstErr = cmp.Or(firstErr, err)
		case isOwnBranch(branch, t):
			choices = slices.Insert(choices, 0, choice{i, encode})
		default:
			choices = append(choices, choice{i, encode})
		}
	}
	tagged := c.taggedBranches(w)
	if choices == nil && tagged == nil {
		return nil, cmp.Or(firstErr, mismatch(w.schema, t))
	}
	nillable := w.schema.nullBranch() >= 0 && (t.Go.Kind() == reflect.Slice || t.Kind == gotype.Map)
	if len(choices) == 1 && tagged == nil && !nillable { // That is the union of a pointer.
		only := choices[0]
		return only.write, nil
	}
	return func(dst []byte, p unsafe.Pointer, depth int) ([]byte, error) {
		if nillable && *(*unsafe.Pointer)(p) == nil { // A slice begins with a pointer too.
			return appendNull(dst, w.schema)
		}
		if tagged != nil && t.At(p).Len() == 1 {
			entry := t.At(p).MapRange()
			entry.Next()
			if named, found := tagged[entry.Key().String()]; found {
				if data, err := named.write(dst, gotype.Address(entry.Value()), depth); err == nil || errors.Is(err, errTooDeep) {
					return data, err
				}
			}
		}
		err := firstErr
		for i, choice := range choices {
			data, choiceErr := choice.write(dst, p, depth)
			if choiceErr == nil || errors.Is(choiceErr, errTooDeep) {
				return data, choiceErr
			}
			if i == 0 {
				err = choiceErr
			}
		}
		return nil, cmp.Or(err, errNoBranch)
	}, nil
}

// isOwnBranch reports whether a branch has a type's own kind or name.
func isOwnBranch(branch *node, t *gotype.Type) bool {
	if t.Go == reflect.TypeFor[json.Number]() {
		return branch.kind == kindLong
	}
	return branch.kind == naturalKind(t) || t.Kind == gotype.Map && branch.kind == kindMap || branch.name != "" && shortName(branch.name) == t.Name()
}

var errNoBranch = errors.New("it fits no branch of its union")

// taggedBranches returns the branches by their names if the type can name one, as map[string]any{"int": 1} does.
func (c writers) taggedBranches(w writing) (tagged map[string]choice) {
	if w.from.Kind != gotype.Map || w.from.Key.Kind != gotype.String || w.from.Elem.Kind != gotype.Any {
		return nil
	}
	tagged = map[string]choice{}
	for i, branch := range w.schema.branches {
		named := choice{i, writeValue(w.from.Elem, c.dynamic(writing{schema: branch, unit: w.unit}))}
		tagged[shortName(branch.name)] = named
		tagged[string(branch.kind)+"."+branch.label] = named
		tagged[cmp.Or(branch.name, string(branch.kind))] = named
	}
	delete(tagged, "")
	return tagged
}

func (c writers) elements(w writing) (write, error) {
	element, err := c.compile(writing{w.schema.items, elementOf(w.from), w.unit})
	elementsAt := gotype.Elements(w.from.Go)
	return func(dst []byte, p unsafe.Pointer, depth int) (_ []byte, err error) {
		all := elementsAt(p)
		dst = appendCount(dst, all.Len)
		for i := 0; i < all.Len && err == nil; i++ {
			dst, err = element(dst, all.At(i), depth)
		}
		return append(dst, 0), err
	}, err
}

// appendCount begins the only block of an array or a map.
func appendCount(dst []byte, count int) []byte {
	if count == 0 {
		return dst
	}
	return binary.AppendVarint(dst, int64(count))
}

func (c writers) entries(w writing) (write, error) {
	encode, err := c.compile(writing{w.schema.items, w.from.Elem, w.unit})
	if w.from.Go == reflect.TypeFor[map[string]string]() && w.schema.items.kind == kindString {
		return writeTexts, err
	}
	return func(dst []byte, p unsafe.Pointer, depth int) ([]byte, error) {
		dst = appendCount(dst, w.from.At(p).Len())
		err := w.from.Entries(p, func(key, value unsafe.Pointer) (err error) {
			if dst, err = writeString(dst, key, depth); err == nil {
				dst, err = encode(dst, value, depth)
			}
			return err
		})
		return append(dst, 0), err
	}, err
}

// writeTexts is for the most common type of map.
func writeTexts(dst []byte, p unsafe.Pointer, _ int) ([]byte, error) {
	texts := *(*map[string]string)(p)
	dst = appendCount(dst, len(texts))
	for key, value := range texts {
		if err := cmp.Or(gotype.CheckText(key), gotype.CheckText(value)); err != nil {
			return nil, err
		}
		dst = appendLength(appendLength(dst, key), value)
	}
	return append(dst, 0), nil
}
