// SPDX-License-Identifier: Apache-2.0

package protobuf

// This file decodes and encodes records. After the ID of its schema, a record has the path to its message type within that file.

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/slab"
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
type Option struct{ apply func(*schemas.Settings) }

// Subject sets the subject under which the schema is registered. In a Kafka sink, the default is the topic's name and "-value".
// A file that it imports is registered under its path.
func Subject(name string) Option { return Option{func(s *schemas.Settings) { s.Subject = name }} }

// Registered makes a sink wait until its schema is in the subject, instead of adding it there.
func Registered() Option { return Option{func(s *schemas.Settings) { s.LookUp = true }} }

// Format returns the format of messages of the generated type M. It rejects a record whose message type has another name.
func Format[M proto.Message](registry kafka.Registry, options ...Option) dataflow.Format[Message[M]] {
	f := &schemas.Format[Message[M]]{Settings: schemas.Settings{Registry: registry}}
	for _, option := range options {
		if option.apply != nil {
			option.apply(&f.Settings)
		}
	}
	var none M
	own := none.ProtoReflect().Descriptor()
	f.Type = sr.TypeProtobuf
	f.Decoder = func(text string, _ []string) (schemas.Decode[Message[M]], error) {
		file := outlineOf(text)
		return func(data []byte, into *Message[M], _ *slab.Strings) error {
			path, data, err := new(sr.ConfluentHeader).DecodeIndex(data, maxNesting)
			if err != nil {
				return errors.New("the path to its message type is damaged")
			}
			if name := file.nameAt(path); name != string(own.Name()) {
				return fmt.Errorf("its message type is %q, and not %q", name, own.Name())
			}
			return into.UnmarshalBinary(data)
		}, nil
	}
	f.Encoder = func(subject string, register schemas.Register) (int, func([]byte, *Message[M]) ([]byte, error), error) {
		found, err := registerFile(subject, own.ParentFile(), register)
		header, _ := new(sr.ConfluentHeader).AppendEncode(nil, 0, pathOf(own)) // It never fails.
		path := header[len("\x00ID.."):]
		return found.ID, func(dst []byte, m *Message[M]) ([]byte, error) {
			return proto.MarshalOptions{}.MarshalAppend(append(dst, path...), m.Value)
		}, err
	}
	return f
}

func pathOf(d protoreflect.Descriptor) (path []int) {
	for ; d.Parent() != nil; d = d.Parent() {
		index := d.Index()
		if parent, nested := d.Parent().(protoreflect.MessageDescriptor); nested {
			for i := range d.Index() {
				if parent.Messages().Get(i).IsMapEntry() {
					index--
				}
			}
		}
		path = slices.Insert(path, 0, index)
	}
	return path
}

// isBuiltIn reports whether registries have a file without its registration. They lack Google's other files, such as those of google/api.
func isBuiltIn(path string) bool {
	return strings.HasPrefix(path, "google/protobuf/") || strings.HasPrefix(path, "google/type/")
}

// registerFile registers a file after its imports. Registries accept a descriptor in Base64 for the text.
func registerFile(subject string, file protoreflect.FileDescriptor, register schemas.Register) (sr.SubjectSchema, error) {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(protodesc.ToFileDescriptorProto(file))
	if err != nil {
		return sr.SubjectSchema{}, err
	}
	schema := sr.Schema{Schema: base64.StdEncoding.EncodeToString(data)}
	for i := range file.Imports().Len() {
		if other := file.Imports().Get(i); !isBuiltIn(other.Path()) {
			found, err := registerFile(other.Path(), other, register)
			if err != nil {
				return found, err
			}
			schema.References = append(schema.References, sr.SchemaReference{Name: other.Path(), Subject: other.Path(), Version: found.Version})
		}
	}
	return register(subject, schema)
}
