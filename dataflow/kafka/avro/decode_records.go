// SPDX-License-Identifier: Apache-2.0

package avro

// This file compiles the decoders of records, with their aliases and defaults.

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// record compiles each record once, which also ends the recursion of one that contains itself.
func (c readers) record(r reading) (read, error) {
	r.unit = logical{}
	if known := c.records[r]; known != nil {
		return func(in *input, v reflect.Value) error { return (*known)(in, v) }, nil
	}
	decode := new(read)
	c.records[r] = decode
	steps, err := c.steps(r)
	*decode = func(in *input, v reflect.Value) error {
		if err != nil {
			return err
		}
		if err := in.enter(); err != nil {
			return err
		}
		for _, step := range steps {
			if err := step(in, v); err != nil {
				return err
			}
		}
		in.depth--
		return nil
	}
	return *decode, err
}

// target is where a field of the reader's record goes.
type target struct {
	of   *gotype.Type
	unit logical
	// within turns the decoder of the field into one that takes the whole record.
	within func(read) read
}

// steps returns the decoders of a record's fields, each of which takes the whole record. Those of defaults take no input.
func (c readers) steps(r reading) ([]read, error) {
	targets, extra, err := c.targets(r)
	if err != nil {
		return nil, err
	}
	steps := make([]read, len(r.writer.fields))
	for i, f := range r.writer.fields {
		steps[i] = func(in *input, _ reflect.Value) error { return in.skip(f.of) }
	}
	for i := range r.reader.fields {
		f := &r.reader.fields[i]
		aliases := slices.DeleteFunc(slices.Clone(f.aliases), func(alias string) bool { return r.reader.find(alias, nil) >= 0 })
		to := targets[i]
		var step read
		switch at := r.writer.find(f.name, aliases); {
		case at < 0 && !f.hasInitial:
			return nil, fmt.Errorf("the writer's record has no field %q, and the reader's has no default for it", f.name)
		case to == nil:
		case at < 0:
			step, err = c.initial(f, to)
			extra = append(extra, step)
		default:
			step, err = c.compile(reading{writer: r.writer.fields[at].of, reader: f.of, into: to.of, unit: to.unit})
			steps[at] = to.within(step)
		}
		if err != nil {
			return nil, fmt.Errorf("field %s: %w", f.name, err)
		}
	}
	return append(extra, steps...), nil
}

// initial returns the step that sets a default. It decodes that for each record, so that no two share memory.
func (c readers) initial(f *field, to *target) (read, error) {
	data, err := f.encodedDefault()
	if err != nil {
		return nil, err
	}
	decode, err := c.compile(reading{writer: f.of, reader: f.of, into: to.of, unit: to.unit})
	return to.within(func(in *input, v reflect.Value) error {
		record := *in
		in.begin(data, in.texts)
		err := decode(in, v)
		*in = record
		return err
	}), err
}

// targets returns the target of each of the reader's fields, or nil for one that is skipped. extra has the steps for the defaults in tags.
func (c readers) targets(r reading) (targets []*target, extra []read, err error) {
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
		to := &target{of: f.Type, within: withinStruct(f)}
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

func (c readers) initialOfTag(f *gotype.Field, to *target) (read, error) {
	derived, err := tagDefault(f)
	if err != nil {
		return nil, err
	}
	return c.initial(derived, to)
}

func withinStruct(f *gotype.Field) func(read) read {
	return func(decode read) read {
		return func(in *input, v reflect.Value) error {
			err := decode(in, f.Fill(v))
			if err != nil && in.depth < maxNamed {
				err = f.Refuse(err)
			}
			return err
		}
	}
}

// maxNamed is the depth up to which an error names the fields around it.
const maxNamed = 20

// withinCollection stores a field in a map by its name, or in an avro.ArrayRecord by its index.
func withinCollection(t *gotype.Type, record *node, index int) func(read) read {
	name := record.fields[index].name
	return func(decode read) read {
		return func(in *input, v reflect.Value) error {
			if t.Kind == gotype.List {
				v.Grow(len(record.fields) - v.Len())
				v.SetLen(len(record.fields))
				return decode(in, v.Index(index))
			}
			if v.IsNil() {
				v.Set(reflect.MakeMapWithSize(t.Go, len(record.fields)))
			}
			value := reflect.New(t.Elem.Go).Elem()
			err := decode(in, value)
			v.SetMapIndex(reflect.ValueOf(name).Convert(t.Key.Go), value)
			return err
		}
	}
}
