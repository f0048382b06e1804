// SPDX-License-Identifier: Apache-2.0

package keyed

// This file converts the entries of a state whose values an earlier build has stored with other types.
//
// A StateType has the signatures of the user's types, but an entry wraps those in structs of this package. Their stored type is found by
// instantiating them with placeholders, and replacing each placeholder by the user's stored type.

import (
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/internal/format/statetype"
)

// The placeholders for the first and the second of the user's types in a StateType.
type (
	firstType  struct{ Placeholder0 bool }
	secondType struct{ Placeholder1 bool }
)

// valueConverter is the result of codec.Converter.
type valueConverter = func(dst, src []byte) (out, rest []byte, err error)

// converts declares that the stage stores values of the type V, which is Template with the user's types in place of the placeholders.
// entries finds those values in the store's entries.
func converts[V, Template any, K comparable](s *Stage[K], entries func(valueConverter) graph.Conversion) {
	s.convert = func(stored []*statetype.Type, migrations []codec.Migration) (graph.Conversion, error) {
		encoding, err := codec.For[Template]() // not codecOf, which changes the stage; several tasks convert at once
		if err != nil {
			return nil, err
		}
		template, err := statetype.Parse(encoding.Signature)
		if err != nil {
			return nil, err
		}
		convert, err := codec.Converter[V](substitute(template, stored), migrations)
		return entries(convert), err
	}
}

func substitute(t *statetype.Type, stored []*statetype.Type) *statetype.Type {
	for i, name := range []string{"Placeholder0", "Placeholder1"} {
		if t.Field(name) != nil {
			return stored[i]
		}
	}
	for i, f := range t.Fields {
		t.Fields[i].Type = substitute(f.Type, stored)
	}
	if t.Elem != nil {
		t.Elem = substitute(t.Elem, stored)
	}
	return t
}

// Convert returns the conversion of a state with the given types of the user's values, in the order of its StateType.
func (s *Stage[K]) Convert(stored []*statetype.Type, migrations []codec.Migration) (graph.Conversion, error) {
	return s.convert(stored, migrations)
}

// convertKeys converts the entries of operators that have one for each key.
func convertKeys(convert valueConverter) graph.Conversion {
	return func(key, value []byte) ([]byte, error) {
		if key[0] != keyPrefix {
			return nil, nil
		}
		state, err := decodeTimes(value, new(dueTimes)[:])
		if err != nil {
			return nil, err
		}
		out, rest, err := convert(slices.Clone(value[:len(value)-len(state)]), state)
		return out, atEnd(rest, err)
	}
}

// convertSegments converts the entries of tumbling and sliding windows.
func (s *Stage[K]) convertSegments(convert valueConverter) graph.Conversion {
	return func(key, value []byte) ([]byte, error) {
		if key[0] != segmentPrefix {
			return nil, nil
		}
		count, rest, err := cutCount(value)
		if err == nil {
			rest, err = s.keys.DecodeAll(rest, make([]K, count))
		}
		out := slices.Clone(value[:len(value)-len(rest)])
		for i := 0; i < count && err == nil; i++ {
			out, rest, err = convert(out, rest)
		}
		return out, atEnd(rest, err)
	}
}
