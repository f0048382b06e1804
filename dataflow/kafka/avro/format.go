// SPDX-License-Identifier: Apache-2.0

package avro

// This file decodes and encodes records.

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/slab"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

// Option configures a format.
type Option struct{ apply func(*options) }

type options struct {
	schemas.Settings
	schema *avro.Schema
	err    error
}

// Schema sets the schema, as JSON, with which records are written. Records that are read are resolved to it by Avro's rules, so its defaults
// and aliases apply.
func Schema(text string) Option {
	return Option{func(o *options) {
		if o.schema, o.err = avro.Parse(text); o.err != nil {
			o.err = fmt.Errorf("the Avro schema is not valid: %w", o.err)
		}
	}}
}

// Subject sets the subject under which the schema is registered. In a Kafka sink, the default is the topic's name and "-value".
func Subject(name string) Option { return Option{func(o *options) { o.Subject = name }} }

// Registered makes a sink wait until its schema is in the subject, instead of adding it there.
func Registered() Option { return Option{func(o *options) { o.LookUp = true }} }

// Format returns the format of records of type T.
//
// Without the option [Schema], it writes with a schema that it derives from T, and reads each record with the schema that wrote it. Fields that
// T lacks are skipped. A record that lacks a field of T is rejected, unless that field is a pointer or has the tag option omitzero.
func Format[T any](registry kafka.Registry, given ...Option) dataflow.Format[T] {
	o := options{Settings: schemas.Settings{Registry: registry}}
	for _, option := range given {
		if option.apply != nil {
			option.apply(&o)
		}
	}
	own := sync.OnceValues(func() (*avro.Schema, error) {
		if o.schema != nil {
			return o.schema, nil
		}
		return schemaFor[T]()
	})
	return &schemas.Format[T]{Settings: o.Settings, Codec: schemas.Codec[T]{
		Type: sr.TypeAvro, Err: o.err,
		Decoder: func(text string, referenced []string) (schemas.Decode[T], error) {
			return decoder[T](text, referenced, o.schema)
		},
		Encoder: func(subject string, register schemas.Register) (int, func([]byte, *T) ([]byte, error), error) {
			schema, err := own()
			if err != nil {
				return 0, nil, dataflow.Halt(fmt.Errorf("derive an Avro schema from %v, which the option avro.Schema could give: %w", reflect.TypeFor[T](), err))
			}
			found, err := register(subject, sr.Schema{Schema: schema.String()})
			return found.ID, func(dst []byte, value *T) ([]byte, error) { return schema.AppendEncode(dst, value) }, err
		},
	}}
}

// schemaFor leaves out the type arguments of a generic type such as dataflow.Result, which the name of a record cannot have.
func schemaFor[T any]() (*avro.Schema, error) {
	name, _, _ := strings.Cut(reflect.TypeFor[T]().Name(), "[")
	return avro.SchemaFor[T](avro.WithName(name))
}

func decoder[T any](text string, referenced []string, reader *avro.Schema) (schemas.Decode[T], error) {
	var cache avro.SchemaCache
	for _, other := range referenced {
		if _, err := cache.Parse(other); err != nil {
			return nil, err
		}
	}
	schema, err := cache.Parse(text)
	if err != nil {
		return nil, err
	}
	shape := schema
	if reader != nil {
		shape = reader
		if schema, err = avro.Resolve(schema, reader); err != nil {
			return nil, err
		}
	}
	skip := []avro.Opt{avro.SkipUnknown()}
	decode := func(data []byte, value *T, _ *slab.Strings) error {
		rest, err := schema.Decode(data, value, skip...)
		if err == nil && len(rest) > 0 {
			err = errors.New("it is longer than its schema says")
		}
		return err
	}
	root := shape.Root().ExpandReferences()
	if reader == nil {
		decode = withFlatPath(root, decode)
	}
	return decode, checkFields(reflect.TypeFor[T](), root)
}
