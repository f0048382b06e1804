// SPDX-License-Identifier: Apache-2.0

package avro

// This file compiles the encoders of records.

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// record compiles each record once, which also ends the recursion of one that contains itself.
func (c writers) record(w writing) (write, error) {
	w.unit = logical{}
	if known := c.records[w]; known != nil {
		return func(dst []byte, v reflect.Value, depth int) ([]byte, error) { return (*known)(dst, v, depth) }, nil
	}
	encode := new(write)
	c.records[w] = encode
	steps, err := c.steps(w)
	*encode = func(dst []byte, v reflect.Value, depth int) ([]byte, error) {
		if depth > maxDepth {
			return nil, errTooDeep
		}
		err := err
		for i := 0; i < len(steps) && err == nil; i++ {
			dst, err = steps[i](dst, v, depth+1)
		}
		return dst, err
	}
	return *encode, err
}

// steps returns the encoders of a record's fields, each of which takes the whole record.
func (c writers) steps(w writing) (steps []write, err error) {
	t := w.from
	if t.Kind == gotype.Map && t.Key.Kind == gotype.String || t.Go == reflect.TypeFor[avro.ArrayRecord]() {
		for i := range w.schema.fields {
			step, err := c.fromCollection(w, i)
			if err != nil {
				return nil, err
			}
			steps = append(steps, step)
		}
		return steps, nil
	}
	if t.Kind != gotype.Struct && !t.Wrapper {
		return nil, mismatch(w.schema, t)
	}
	fields, err := fieldsOf(t)
	if err != nil {
		return nil, err
	}
	steps = make([]write, len(w.schema.fields))
	for i := range fields {
		f := &fields[i]
		if at := w.schema.findOwn(f, fields); at >= 0 {
			steps[at], err = c.fromStruct(f, &w.schema.fields[at])
		} else if f.Hidden && f.InKey {
			err = fmt.Errorf("the %v lacks it, but it is part of a key; add it there", w.schema)
		}
		if err != nil {
			return nil, f.Refuse(err)
		}
	}
	if at := slices.IndexFunc(steps, func(step write) bool { return step == nil }); at >= 0 {
		return nil, fmt.Errorf("%v has no field for the schema's %[2]q; give one the tag `avro:%[2]q`", t.Go, w.schema.fields[at].name)
	}
	return steps, nil
}

func (c writers) fromStruct(f *gotype.Field, in *field) (write, error) {
	unit, _ := unitOf(f.Options)
	encode, err := c.compile(writing{in.of, f.Type, unit})
	if err != nil {
		return nil, err
	}
	// The option omitzero writes the default or null for a zero value, if the schema has either.
	var omitted []byte
	switch {
	case !f.Options.Has("omitzero"):
	case in.hasInitial:
		omitted, err = in.encodedDefault()
	default:
		omitted, _ = appendNull(nil, in.of)
	}
	return func(dst []byte, v reflect.Value, depth int) (_ []byte, err error) {
		switch value, found := f.Get(v); {
		case !found:
			dst, err = appendNull(dst, in.of)
		case omitted != nil && isZero(value):
			dst = append(dst, omitted...)
		default:
			dst, err = encode(dst, value, depth)
		}
		if err != nil && depth < maxNamed {
			err = f.Refuse(err)
		}
		return dst, err
	}, err
}

func isZero(v reflect.Value) bool {
	if v.IsZero() {
		return true
	}
	own, ok := reflect.TypeAssert[interface{ IsZero() bool }](v)
	if !ok {
		own, ok = reflect.TypeAssert[interface{ IsZero() bool }](gotype.Addressable(v).Addr())
	}
	return ok && own.IsZero()
}

// fromCollection takes a field from a map by its name, or from an avro.ArrayRecord by its index.
func (c writers) fromCollection(w writing, index int) (write, error) {
	f := &w.schema.fields[index]
	t := w.from
	encode, err := c.compile(writing{schema: f.of, from: t.Elem})
	return func(dst []byte, v reflect.Value, depth int) ([]byte, error) {
		var value reflect.Value
		if t.Kind == gotype.Map {
			value = v.MapIndex(reflect.ValueOf(f.name).Convert(t.Key.Go))
		} else if v.Len() == len(w.schema.fields) {
			value = v.Index(index)
		}
		switch {
		case value.IsValid():
			return encode(dst, value, depth)
		case t.Kind == gotype.Map && f.hasInitial:
			data, err := f.encodedDefault()
			return append(dst, data...), err
		case t.Kind == gotype.Map && f.of.nullBranch() >= 0:
			return appendNull(dst, f.of)
		}
		return nil, fmt.Errorf("it has no value for the field %q", f.name)
	}, err
}
