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

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// write appends a value. depth counts the records around it.
type write func(dst []byte, v reflect.Value, depth int) ([]byte, error)

// writing is a value with its part of the schema.
type writing struct {
	schema *node
	from   *gotype.Type
	// unit is the logical type in the tag of the nearest field, which says what an integer counts.
	unit logical
}

// writers holds the encoders of the records so far.
type writers struct {
	records   map[writing]*write
	calendars gotype.Calendars
}

func newWriters(calendars gotype.Calendars) writers {
	return writers{records: map[writing]*write{}, calendars: calendars}
}

var errNil = errors.New("it is null, which its schema does not allow; add null to its type there")

func (c writers) compile(w writing) (write, error) {
	n := w.schema
	switch t := w.from; {
	case t.Kind == gotype.Any:
		return c.dynamic(w), nil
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
	return func(dst []byte, v reflect.Value, depth int) ([]byte, error) {
		value, valid := t.Get(v)
		switch {
		case !valid:
			return appendNull(dst, w.schema)
		case err != nil:
			return nil, err
		}
		return inner(dst, value, depth)
	}, nil
}

// dynamic compiles an encoder for each type that an interface turns out to hold.
func (c writers) dynamic(w writing) write {
	var known sync.Map
	return func(dst []byte, v reflect.Value, depth int) ([]byte, error) {
		if v.IsNil() {
			return appendNull(dst, w.schema)
		}
		cached, _ := known.Load(v.Elem().Type())
		encode, found := cached.(write)
		if !found {
			var err error
			if encode, err = newWriters(c.calendars).compile(writing{w.schema, gotype.Of(v.Elem().Type()), w.unit}); err != nil {
				return nil, err
			}
			known.Store(v.Elem().Type(), encode)
		}
		if depth > maxDepth {
			return nil, errTooDeep
		}
		return encode(dst, v.Elem(), depth+1)
	}
}

// choice is a branch that a type fits.
type choice struct {
	index  int
	encode write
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
		return func(dst []byte, v reflect.Value, depth int) ([]byte, error) {
			return only.encode(binary.AppendVarint(dst, int64(only.index)), v, depth)
		}, nil
	}
	return func(dst []byte, v reflect.Value, depth int) ([]byte, error) {
		if nillable && v.IsNil() {
			return appendNull(dst, w.schema)
		}
		if tagged != nil && v.Len() == 1 {
			key := v.MapKeys()[0]
			if named, found := tagged[key.String()]; found {
				if data, err := named.encode(binary.AppendVarint(dst, int64(named.index)), v.MapIndex(key), depth); err == nil || errors.Is(err, errTooDeep) {
					return data, err
				}
			}
		}
		err := firstErr
		for i, choice := range choices {
			data, choiceErr := choice.encode(binary.AppendVarint(dst, int64(choice.index)), v, depth)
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
		named := choice{i, c.dynamic(writing{schema: branch, unit: w.unit})}
		tagged[shortName(branch.name)] = named
		tagged[string(branch.kind)+"."+branch.label] = named
		tagged[cmp.Or(branch.name, string(branch.kind))] = named
	}
	delete(tagged, "")
	return tagged
}

func (c writers) elements(w writing) (write, error) {
	element, err := c.compile(writing{w.schema.items, elementOf(w.from), w.unit})
	return func(dst []byte, v reflect.Value, depth int) (_ []byte, err error) {
		if v.Len() > 0 {
			dst = binary.AppendVarint(dst, int64(v.Len()))
		}
		for i := 0; i < v.Len() && err == nil; i++ {
			dst, err = element(dst, v.Index(i), depth)
		}
		return append(dst, 0), err
	}, err
}

func (c writers) entries(w writing) (write, error) {
	value, err := c.compile(writing{w.schema.items, w.from.Elem, w.unit})
	return func(dst []byte, v reflect.Value, depth int) (_ []byte, err error) {
		if v.Len() > 0 {
			dst = binary.AppendVarint(dst, int64(v.Len()))
		}
		for entry := v.MapRange(); err == nil && entry.Next(); {
			key := entry.Key().String()
			if err = gotype.CheckText(key); err == nil {
				dst, err = value(appendLength(dst, key), entry.Value(), depth)
			}
		}
		return append(dst, 0), err
	}, err
}
