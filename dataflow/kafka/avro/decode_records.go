// SPDX-License-Identifier: Apache-2.0

package avro

// This file compiles the decoders of records, with their aliases and defaults.

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// recordSteps has the decoders of a record's fields, or the reason why it has none. Those of defaults take no input.
type recordSteps struct {
	steps []readStep
	err   error
}

// readStep fills what is at an offset within the value of a record. field is nil unless that is a field of a struct.
type readStep struct {
	offset uintptr
	decode read
	field  *gotype.Field
}

// record compiles each record once, which also ends the recursion of one that contains itself.
func (c readers) record(r reading) (read, error) {
	r.unit = logical{}
	s := c.records[r]
	if s == nil {
		s = new(recordSteps)
		c.records[r] = s
		s.steps, s.err = c.steps(r)
	}
	return s.read, s.err
}

func (s *recordSteps) read(in *input, p unsafe.Pointer) error {
	if err := in.enter(); err != nil {
		return err
	}
	depth := in.depth
	for i := range s.steps {
		step := &s.steps[i]
		if err := step.decode(in, unsafe.Add(p, step.offset)); err != nil {
			return within(step.field, depth, err)
		}
	}
	in.depth--
	return s.err
}

// target is where a field of the reader's record goes.
type target struct {
	of   *gotype.Type
	unit logical
	// within turns the decoder of the field into a step of its record.
	within func(read) readStep
}

func (c readers) steps(r reading) ([]readStep, error) {
	targets, extra, err := c.targets(r)
	if err != nil {
		return nil, err
	}
	steps := make([]readStep, len(r.writer.fields))
	for i, f := range r.writer.fields {
		steps[i].decode = func(in *input, _ unsafe.Pointer) error { return in.skip(f.of) }
	}
	for i := range r.reader.fields {
		f := &r.reader.fields[i]
		aliases := slices.DeleteFunc(slices.Clone(f.aliases), func(alias string) bool { return r.reader.find(alias, nil) >= 0 })
		to := targets[i]
		switch at := r.writer.find(f.name, aliases); {
		case at < 0 && !f.hasInitial:
			return nil, fmt.Errorf("the writer's record has no field %q, and the reader's has no default for it", f.name)
		case to == nil:
		case at < 0:
			var step readStep
			step, err = c.initial(f, to)
			extra = append(extra, step)
		default:
			var decode read
			decode, err = c.compile(reading{writer: r.writer.fields[at].of, reader: f.of, into: to.of, unit: to.unit})
			steps[at] = to.within(decode)
		}
		if err != nil {
			return nil, fmt.Errorf("field %s: %w", f.name, err)
		}
	}
	return append(extra, steps...), nil
}

// initial returns the step that sets a default. It decodes that for each record, so that no two share memory.
func (c readers) initial(f *field, to *target) (readStep, error) {
	data, err := f.encodedDefault()
	if err != nil {
		return readStep{}, err
	}
	decode, err := c.compile(reading{writer: f.of, reader: f.of, into: to.of, unit: to.unit})
	return to.within(func(in *input, p unsafe.Pointer) error {
		record := *in
		in.begin(data, in.texts)
		err := decode(in, p)
		*in = record
		return err
	}), err
}

// targets returns the target of each of the reader's fields, or nil for one that is skipped. extra has the steps for the defaults in tags.
func (c readers) targets(r reading) (targets []*target, extra []readStep, err error) {
	targets = make([]*target, len(r.reader.fields))
	t := r.into
	if t.Kind == gotype.Map && t.Key.Kind == gotype.String || t.Go == reflect.TypeFor[avro.ArrayRecord]() {
		for i := range targets {
			targets[i] = &target{of: t.Elem, within: withinCollection(t, r.reader, i)}
		}
		return targets, nil, nil
	}
	if t.Kind != gotype.Struct && !t.Wrapper {
		return nil, nil, mismatch(r.reader, t)
	}
	if t.Opaque && !t.InKey && len(r.reader.fields) > 0 {
		return nil, nil, fmt.Errorf("%v has no exported fields, so the %v cannot fill it; export them", t.Go, r.reader)
	}
	fields, err := fieldsOf(t)
	var union []*node
	if r.union != nil {
		union = r.union.branches
	}
	if err := errors.Join(err, checkMissing(fields, r.reader, union)); err != nil {
		return nil, nil, err
	}
	for i := range fields {
		f := &fields[i]
		to := &target{of: f.Type, within: withinStruct(t, f)}
		to.unit, _ = unitOf(f.Options)
		if at := r.reader.findOwn(f, fields); at >= 0 {
			targets[at] = to
		} else if f.Options.Has("default") {
			step, err := c.initialOfTag(f, to)
			if err != nil {
				return nil, nil, f.Refuse(err)
			}
			extra = append(extra, step)
		}
	}
	return targets, extra, nil
}

func (c readers) initialOfTag(f *gotype.Field, to *target) (readStep, error) {
	derived, err := tagDefault(f)
	if err != nil {
		return readStep{}, err
	}
	return c.initial(derived, to)
}

func withinStruct(t *gotype.Type, f *gotype.Field) func(read) readStep {
	return func(decode read) readStep {
		if !f.Optional {
			return readStep{f.Offset, decode, f}
		}
		return readStep{field: f, decode: readValue(t, func(in *input, v reflect.Value) error { return decode(in, gotype.Address(f.Fill(v))) })}
	}
}

// withinCollection stores a field in a map by its name, or in an avro.ArrayRecord by its index.
func withinCollection(t *gotype.Type, record *node, index int) func(read) readStep {
	name := record.fields[index].name
	return func(decode read) readStep {
		return readStep{decode: readValue(t, func(in *input, v reflect.Value) error {
			if t.Kind == gotype.List {
				v.Grow(len(record.fields) - v.Len())
				v.SetLen(len(record.fields))
				return decode(in, gotype.Address(v.Index(index)))
			}
			if v.IsNil() {
				v.Set(reflect.MakeMapWithSize(t.Go, len(record.fields)))
			}
			value := reflect.New(t.Elem.Go).Elem()
			err := decode(in, gotype.Address(value))
			v.SetMapIndex(reflect.ValueOf(name).Convert(t.Key.Go), value)
			return err
		})}
	}
}
