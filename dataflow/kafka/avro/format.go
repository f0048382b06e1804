// SPDX-License-Identifier: Apache-2.0

package avro

// This file connects the decoders and encoders to a registry.

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

// Option configures a format.
type Option struct{ apply func(*options) }

type options struct {
	schemas.Settings
	// schema is nil without the option Schema.
	text   string
	schema *node
	err    error
	// prefixed is set by the option PrefixedBytes.
	prefixed bool
	// partial is set by the option Partial.
	partial bool
}

// Schema sets the schema, as JSON, with which records are written. Records that are read are resolved to it by Avro's rules, so its defaults
// and aliases apply.
func Schema(text string) Option {
	return Option{func(o *options) {
		o.text = text
		o.schema, o.err = parseSchema(text)
		if o.err != nil {
			o.err = fmt.Errorf("the Avro schema is not valid: %w", o.err)
		}
	}}
}

// Subject sets the subject under which the schema is registered. In a Kafka sink, the default is the topic's name and "-value".
func Subject(name string) Option { return Option{func(o *options) { o.Subject = name }} }

// Registered makes a sink wait until its schema is in the subject, instead of adding it there.
func Registered() Option { return Option{func(o *options) { o.LookUp = true }} }

// BareBytes states the default, by which a record whose whole schema is "bytes" has no length before it, as Confluent's serializers write it.
func BareBytes() Option { return Option{func(o *options) { o.prefixed = false }} }

// PrefixedBytes reads a topic into which gust 0.3.0 has written records whose whole schema is "bytes". Those begin with their length. It removes
// the first bytes of every record that seems to, so leave it out once none of them are left to read.
func PrefixedBytes() Option { return Option{func(o *options) { o.prefixed = true }} }

// Partial says that the [Schema] is meant to leave out some fields of the struct, or keys of a map. Without this option, such a struct is
// refused, and such a key is an error.
func Partial() Option { return Option{func(o *options) { o.partial = true }} }

// Format returns the format of records of type T.
//
// Without the option [Schema], it writes with a schema that it derives from T, and reads each record with the schema that wrote it. Fields that
// T lacks are skipped. A record that lacks a field of T is rejected, unless that field is a pointer or has the tag option omitzero or default.
func Format[T any](registry kafka.Registry, given ...Option) dataflow.Format[T] {
	o := options{Registry: registry}
	for _, option := range given {
		if option.apply != nil {
			option.apply(&o)
		}
	}
	t := gotype.For[T]()
	return &schemas.Format[T]{
		Settings: o.Settings,
		Type:     sr.TypeAvro, Err: o.err,
		Readable: func() error { return checkReadable(t, o.schema) },
		Writable: func() error {
			_, err := newEncoder(t, o.text, o.schema, newWriters(nil, o.partial))
			return cmp.Or(err, t.CheckRecord())
		},
		Decoder: func(text string, referenced []string) (schemas.Decode[T], error) {
			return decoder[T](text, referenced, o)
		},
		Encoder: func(subject string, registry schemas.Registrar, sink schemas.Sink) (int, func([]byte, *T) ([]byte, error), error) {
			e, err := newEncoder(t, o.text, o.schema, newWriters(sink.Calendars, o.partial))
			if err != nil {
				return 0, nil, dataflow.Halt(err)
			}
			found, err := registry.Register(subject, sr.Schema{Schema: e.text})
			return found.ID, func(dst []byte, value *T) ([]byte, error) { return e.append(dst, unsafe.Pointer(value)) }, err
		},
	}
}

// encoder writes the records of one type with one schema.
type encoder struct {
	of     *gotype.Type
	text   string
	schema *node
	write  write
}

// newEncoder derives the schema if it is nil.
func newEncoder(t *gotype.Type, text string, schema *node, c writers) (e *encoder, err error) {
	if schema == nil {
		if text, err = derive(t); err == nil {
			schema, err = parseSchema(text)
		}
		if err != nil {
			return nil, fmt.Errorf("derive an Avro schema from %v, which the option avro.Schema could give: %w", t.Go, err)
		}
	}
	e = &encoder{of: t, text: text, schema: schema}
	if e.write, err = c.compile(writing{schema: schema, from: t}); err != nil {
		return nil, fmt.Errorf("%v cannot be written with its Avro schema: %w", t.Go, err)
	}
	return e, nil
}

func (e *encoder) append(dst []byte, p unsafe.Pointer) ([]byte, error) {
	data, err := e.write(dst, p, 0)
	switch {
	case err == nil && e.schema.kind != kindBytes:
	case errors.Is(err, errTooDeep): // It may be a cycle, which could not be printed.
		return dst, err
	case err != nil:
		return dst, fmt.Errorf("%w, in the record %.1000s", err, fmt.Sprintf("%+v", e.of.At(p)))
	default: // Confluent's serializers leave out the length of bytes.
		_, size := binary.Varint(data[len(dst):])
		data = slices.Delete(data, len(dst), len(dst)+size)
	}
	return data, nil
}

// checkReadable returns why no record could be read into a type. Without a reader's schema, that depends on the writers.
func checkReadable(t *gotype.Type, reader *node) (err error) {
	if reader != nil {
		_, err = compileReader(reader, reader, t)
	}
	if err != nil {
		return fmt.Errorf("%v cannot be read with its Avro schema: %w", t.Go, err)
	}
	return nil
}

// recordReader reads the records of one writer's schema.
type recordReader struct {
	schema *node
	read   read
	// prefixed is set by the option PrefixedBytes.
	prefixed bool
}

func newRecordReader(t *gotype.Type, text string, referenced []string, reader *node) (r recordReader, err error) {
	if r.schema, err = parseSchema(text, referenced...); err != nil {
		return r, err
	}
	if reader == nil {
		reader = r.schema
	}
	r.read, err = compileReader(r.schema, reader, t)
	return r, err
}

func (r recordReader) decode(data []byte, p unsafe.Pointer, m *schemas.Memory) error {
	if r.schema.kind == kindBytes {
		data = r.withLength(data)
	}
	in := inputIn(m)
	in.begin(data, &m.Texts)
	err := r.read(in, p)
	if err == nil && len(in.data) > 0 {
		err = errors.New("it is longer than its schema says")
	}
	in.data = nil
	return err
}

func inputIn(m *schemas.Memory) *input {
	in, ok := m.Own.(*input)
	if !ok {
		in = new(input)
		m.Own = in
	}
	return in
}

// withLength returns a record whose whole schema is bytes in Avro's encoding. Confluent's serializers leave out the length.
func (r recordReader) withLength(data []byte) []byte {
	if length, size := binary.Varint(data); r.prefixed && size > 0 && length == int64(len(data)-size) {
		return data
	}
	return appendLength(nil, data)
}

func decoder[T any](text string, referenced []string, o options) (schemas.Decode[T], error) {
	t := gotype.For[T]()
	r, err := newRecordReader(t, text, referenced, o.schema)
	if err != nil {
		return nil, err
	}
	r.prefixed = o.prefixed
	var flat flatRecord
	if o.schema == nil || reflect.DeepEqual(o.schema, r.schema) {
		flat = flatRecordOf(t, r.schema)
	}
	return withFlatPath(flat, func(data []byte, value *T, m *schemas.Memory) error {
		return r.decode(data, unsafe.Pointer(value), m)
	}), nil
}
