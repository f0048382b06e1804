// SPDX-License-Identifier: Apache-2.0

package protobuf

// This file decodes and encodes records. After the ID of its schema, a record has the path to its message type within that file.

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

// maxNesting limits the path to a message type.
const maxNesting = 100

// Message is a record with a generated message, such as *shop.Order. Unlike that, it can cross workers and be part of a state.
type Message[M proto.Message] struct{ Value M }

// MarshalBinary returns the message's encoding.
func (m Message[M]) MarshalBinary() ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.Marshal(m.Value)
}

// UnmarshalBinary replaces Value by a new message.
func (m *Message[M]) UnmarshalBinary(data []byte) error {
	m.Value, _ = m.Value.ProtoReflect().New().Interface().(M)
	return proto.Unmarshal(data, m.Value)
}

// Option configures a format.
type Option struct{ apply func(*options) }

type options struct {
	schemas.Settings
	latest bool
	id     *int
}

// Subject sets the subject under which the schema is registered. In a Kafka sink, the default is the topic's name and "-value".
// A file that it imports is registered under its path.
func Subject(name string) Option { return Option{func(o *options) { o.Subject = name }} }

// Registered makes a sink wait until its schema is in the subject, instead of adding it there. Any version will do in which the message type
// has the same fields.
func Registered() Option { return Option{func(o *options) { o.LookUp = true }} }

// Latest makes a sink write with the version that is the subject's latest when it starts. The job halts if that lacks a field of the message.
func Latest() Option { return Option{func(o *options) { o.latest = true }} }

// ID is like [Latest] for the schema that has the given ID.
func ID(id int) Option { return Option{func(o *options) { o.id = &id }} }

// Format returns the format of messages of the generated type M. It rejects a record whose message type has another name, or a field that M
// would misread. A type of the same name in another package is accepted only if its fields have the same numbers and names.
func Format[M proto.Message](registry kafka.Registry, given ...Option) dataflow.Format[Message[M]] {
	o := options{Registry: registry}
	for _, option := range given {
		if option.apply != nil {
			option.apply(&o)
		}
	}
	var none M
	own := none.ProtoReflect().Descriptor()
	f := &schemas.Format[Message[M]]{Settings: o.Settings}
	f.Type = sr.TypeProtobuf
	if o.latest && o.id != nil {
		f.Err = errors.New("only one of the options Latest and ID may be given")
	}
	f.Decoder = func(text string, imported []string) (schemas.Decode[Message[M]], error) {
		r := &reader{file: outlineOf(text, imported...), own: own}
		return func(data []byte, into *Message[M], _ *schemas.Memory) error {
			body, err := r.bodyOf(data)
			if err != nil {
				return err
			}
			return into.UnmarshalBinary(body)
		}, nil
	}
	f.Encoder = func(subject string, registry schemas.Registrar, _ schemas.Sink) (int, func([]byte, *Message[M]) ([]byte, error), error) {
		id, path, err := o.schemaFor(own, subject, registry)
		return id, func(dst []byte, m *Message[M]) ([]byte, error) { return appendMessage(dst, path, m.Value) }, err
	}
	return f
}

func appendMessage(dst []byte, path []int, m proto.Message) ([]byte, error) {
	if len(path) == 1 && path[0] == 0 { // The first type has a short form.
		path = nil
	}
	dst = binary.AppendVarint(dst, int64(len(path)))
	for _, index := range path {
		dst = binary.AppendVarint(dst, int64(index))
	}
	dst, err := proto.MarshalOptions{}.MarshalAppend(dst, m)
	if err != nil {
		err = fmt.Errorf("%w, in the record %.1000s", err, fmt.Sprint(m))
	}
	return dst, err
}

// reader checks the records of one schema.
type reader struct {
	file *outline
	own  protoreflect.MessageDescriptor
	// last is the latest path that has led to a type like own. A schema rarely has a second.
	last atomic.Pointer[accepted]
}

// accepted is an encoded path, with the limits of its message type.
type accepted struct {
	path   []byte
	limits limits
}

// bodyOf returns the message in a record, if the generated type can take it.
func (r *reader) bodyOf(data []byte) ([]byte, error) {
	narrowed, body, err := r.limitsOf(data)
	if narrowed != nil {
		err = narrowed.check(body, 0)
	}
	return body, err
}

// limitsOf reads the path with which a record begins.
func (r *reader) limitsOf(data []byte) (_ limits, body []byte, err error) {
	if last := r.last.Load(); last != nil && bytes.HasPrefix(data, last.path) {
		return last.limits, data[len(last.path):], nil
	}
	path, body, err := new(sr.ConfluentHeader).DecodeIndex(data, maxNesting)
	if err != nil {
		return nil, nil, errors.New("the path to its message type is damaged")
	}
	narrowed, err := r.accept(path)
	if err == nil {
		r.last.Store(&accepted{bytes.Clone(data[:len(data)-len(body)]), narrowed})
	}
	return narrowed, body, err
}

func (r *reader) accept(path []int) (limits, error) {
	isMessage := func(o *outline) bool { return o != nil && !o.entry && o.parent != nil }
	isOwn := func(o *outline) bool { return isMessage(o) && shortName(o.name) == string(r.own.Name()) }
	stored := r.file.at(path, countsStated)
	for _, other := range []*outline{r.file.at(path, countsOwn), r.file.at(path, countsAll)} {
		if !isOwn(stored) && isOwn(other) && (!isMessage(stored) || r.file.statesJSONNames()) {
			stored = other
		}
	}
	switch {
	case !isMessage(stored):
		return nil, fmt.Errorf("its schema has no message type at the path %v", path)
	case !isOwn(stored):
		return nil, fmt.Errorf("its message type is %q, and not %q", stored.name, r.own.FullName())
	}
	narrowed, err := match(stored, r.own, demand{names: stored.name != string(r.own.FullName())})
	if err != nil {
		return nil, fmt.Errorf("its message type %q cannot be read as %q: %w", stored.name, r.own.FullName(), err)
	}
	return narrowed, nil
}
