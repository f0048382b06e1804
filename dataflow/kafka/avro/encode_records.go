// SPDX-License-Identifier: Apache-2.0

package avro

// This file compiles the encoders of records.

import (
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// recordWriter has a step for each field of a record, or the reason why it has none.
type recordWriter struct {
	steps []writeStep
	err   error
}

// writeStep encodes what is at an offset within the value of a record. field is nil unless that is a struct.
type writeStep struct {
	offset uintptr
	encode write
	field  *gotype.Field
}

// record compiles each record once, which also ends the recursion of one that contains itself.
func (c writers) record(w writing) (write, error) {
	w.unit = logical{}
	r := c.records[w]
	if r == nil {
		r = new(recordWriter)
		c.records[w] = r
		r.steps, r.err = c.steps(w)
	}
	return r.write, r.err
}

func (r *recordWriter) write(dst []byte, p unsafe.Pointer, depth int) (_ []byte, err error) {
	if depth > maxDepth {
		return nil, errTooDeep
	}
	for i := range r.steps {
		step := &r.steps[i]
		if dst, err = step.encode(dst, unsafe.Add(p, step.offset), depth+1); err != nil {
			return nil, within(step.field, depth, err)
		}
	}
	return dst, r.err
}

// maxNamed is the depth up to which an error names the fields around it.
const maxNamed = 20

func within(f *gotype.Field, depth int, err error) error {
	if f == nil || depth >= maxNamed {
		return err
	}
	return f.Refuse(err)
}

func (c writers) steps(w writing) (steps []writeStep, err error) {
	t := w.from
	if t.Kind == gotype.Map && t.Key.Kind == gotype.String || t.Go == reflect.TypeFor[avro.ArrayRecord]() {
		for i := range w.schema.fields {
			encode, err := c.fromCollection(w, i)
			if err != nil {
				return nil, err
			}
			steps = append(steps, writeStep{encode: encode})
		}
		if t.Kind == gotype.Map && !c.partial {
			steps = append(steps, writeStep{encode: refuseOtherKeys(w)})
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
	steps = make([]writeStep, len(w.schema.fields))
	var lacking error
	for i := range fields {
		f := &fields[i]
		if at := w.schema.findOwn(f, fields); at >= 0 {
			steps[at], err = c.fromStruct(t, f, &w.schema.fields[at])
		} else if f.Hidden && f.InKey {
			err = fmt.Errorf("the %v lacks it, but it is part of a key; add it there", w.schema)
		} else if !f.Hidden && !c.partial {
			lacking = fmt.Errorf("the %v lacks the field %q of %v; %s", w.schema, f.Name, t.Go, omissionAdvice)
		}
		if err != nil {
			return nil, f.Refuse(err)
		}
	}
	if at := slices.IndexFunc(steps, func(step writeStep) bool { return step.encode == nil }); at >= 0 {
		return nil, fmt.Errorf("%v has no field for the schema's %[2]q; give one the tag `avro:%[2]q`", t.Go, w.schema.fields[at].name)
	}
	return steps, lacking
}

const omissionAdvice = "add it to the schema, or give the format the option avro.Partial"

// refuseOtherKeys writes nothing, and fails if a map has a key that is no field of the schema.
func refuseOtherKeys(w writing) write {
	known := map[string]bool{}
	for i := range w.schema.fields {
		known[w.schema.fields[i].name] = true
	}
	return writeValue(w.from, func(dst []byte, v reflect.Value, _ int) ([]byte, error) {
		for key := range v.Seq() {
			if !known[key.String()] {
				return dst, fmt.Errorf("the %v has no field for the key %.100q of a map; %s", w.schema, key.String(), omissionAdvice)
			}
		}
		return dst, nil
	})
}

func (c writers) fromStruct(t *gotype.Type, f *gotype.Field, in *field) (writeStep, error) {
	unit, _ := unitOf(f.Options)
	encode, err := c.compile(writing{in.of, f.Type, unit})
	if err == nil && f.Options.Has("omitzero") {
		encode, err = omitZero(f.Type, in, encode)
	}
	if !f.Optional {
		return writeStep{f.Offset, encode, f}, err
	}
	// The fields of an embedded pointer that is nil are zero, as they have always been written.
	zero := gotype.Address(reflect.Zero(f.Type.Go))
	return writeStep{field: f, encode: writeValue(t, func(dst []byte, v reflect.Value, depth int) ([]byte, error) {
		if value, found := f.Get(v); found {
			return encode(dst, gotype.Address(value), depth)
		}
		return encode(dst, zero, depth)
	})}, err
}

// omitZero writes the default or null for a zero value, if the schema has either.
func omitZero(t *gotype.Type, in *field, encode write) (_ write, err error) {
	omitted, _ := appendNull(nil, in.of)
	if in.hasInitial {
		omitted, err = in.encodedDefault()
	}
	if omitted == nil {
		return encode, err
	}
	return func(dst []byte, p unsafe.Pointer, depth int) ([]byte, error) {
		if isZero(t.At(p)) {
			return append(dst, omitted...), nil
		}
		return encode(dst, p, depth)
	}, nil
}

func isZero(v reflect.Value) bool {
	if v.IsZero() {
		return true
	}
	if v.Kind() != reflect.Pointer && v.Kind() != reflect.Interface {
		v = v.Addr()
	}
	own, ok := reflect.TypeAssert[interface{ IsZero() bool }](v)
	return ok && own.IsZero()
}

// fromCollection takes a field from a map by its name, or from an avro.ArrayRecord by its index.
func (c writers) fromCollection(w writing, index int) (write, error) {
	f := &w.schema.fields[index]
	t := w.from
	encode, err := c.compile(writing{schema: f.of, from: t.Elem})
	return writeValue(t, func(dst []byte, v reflect.Value, depth int) ([]byte, error) {
		var value reflect.Value
		if t.Kind == gotype.Map {
			value = v.MapIndex(reflect.ValueOf(f.name).Convert(t.Key.Go))
		} else if v.Len() == len(w.schema.fields) {
			value = v.Index(index)
		}
		switch {
		case value.IsValid():
			return encode(dst, gotype.Address(value), depth)
		case t.Kind == gotype.Map && f.hasInitial:
			data, err := f.encodedDefault()
			return append(dst, data...), err
		case t.Kind == gotype.Map && f.of.nullBranch() >= 0:
			return appendNull(dst, f.of)
		}
		return nil, fmt.Errorf("it has no value for the field %q", f.name)
	}), err
}
