// SPDX-License-Identifier: Apache-2.0

package protobuf

// This file finds or registers the schema with which a sink writes.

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
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

// schemaFor returns the ID of the schema, and the path to the message type within it.
func (o options) schemaFor(own protoreflect.MessageDescriptor, subject string, registry schemas.Registrar) (id int, path []int, err error) {
	var found sr.SubjectSchema
	switch {
	case o.id != nil:
		found, err = registry.ByID(subject, *o.id)
	case o.latest:
		found, err = registry.Version(subject, -1)
	default:
		found, err = o.findOrRegister(own, subject, registry)
	}
	if err != nil {
		return 0, nil, err
	}
	stored := outlineOf(found.Schema.Schema).find(string(own.FullName()))
	switch {
	case o.id == nil && !o.latest && stored == nil:
		return found.ID, pathOf(own), nil
	case stored == nil:
		err = errors.New("it has no message type of that name")
	case o.id != nil || o.latest:
		err = checkWritable(stored, own)
	}
	if err != nil {
		return 0, nil, dataflow.Halt(fmt.Errorf("%s cannot be written with the schema %d of the subject %q: %w", own.FullName(), found.ID, subject, err))
	}
	return found.ID, stored.path(), nil
}

// checkWritable returns why the readers of a schema would not see all of a message.
func checkWritable(stored *outline, own protoreflect.MessageDescriptor) error {
	narrowed, err := match(stored, own, demand{known: true})
	if err == nil && narrowed != nil {
		err = errors.New("a field has another type of integer there; generate the Go code from that schema")
	}
	return err
}

func pathOf(d protoreflect.Descriptor) (path []int) {
	for ; d.Parent() != nil; d = d.Parent() {
		path = slices.Insert(path, 0, d.Index())
	}
	return path
}

// findOrRegister tries the forms in which a registry may have a file, because registries compare texts.
func (o options) findOrRegister(own protoreflect.MessageDescriptor, subject string, registry schemas.Registrar) (found sr.SubjectSchema, err error) {
	file := own.ParentFile()
	for _, describe := range []func(protoreflect.FileDescriptor) *descriptorpb.FileDescriptorProto{asInSource, protodesc.ToFileDescriptorProto} {
		if found, err = submitFile(subject, file, describe, registry.Find); !errors.Is(err, schemas.ErrNotFound) {
			return found, err
		}
	}
	if !o.LookUp {
		return submitFile(subject, file, asInSource, registry.Register)
	}
	// The text of a .proto file differs from any descriptor's, for example in its maps and in the names of its types.
	versions, listErr := registry.Versions(subject)
	if listErr != nil {
		return found, listErr
	}
	for _, version := range slices.Backward(versions) {
		candidate, err := registry.Version(subject, version)
		if err != nil {
			return found, err
		}
		if stored := outlineOf(candidate.Schema.Schema).find(string(own.FullName())); stored != nil {
			if _, differs := match(stored, own, demand{names: true, known: true, equal: true}); differs == nil {
				return candidate, nil
			}
		}
	}
	return found, fmt.Errorf("%w; the options Latest and ID choose a schema that differs from the Go code's", err)
}

// asInSource returns a descriptor without the names for JSON that the compiler has added. Java's descriptors lack them too.
func asInSource(file protoreflect.FileDescriptor) *descriptorpb.FileDescriptorProto {
	descriptor := protodesc.ToFileDescriptorProto(file)
	fields := slices.Clone(descriptor.GetExtension())
	for pending := slices.Clone(descriptor.GetMessageType()); len(pending) > 0; pending = append(pending[1:], pending[0].GetNestedType()...) {
		fields = append(append(fields, pending[0].GetField()...), pending[0].GetExtension()...)
	}
	for _, f := range fields {
		if f.GetJsonName() == defaultJSONName(f.GetName()) {
			f.JsonName = nil
		}
	}
	return descriptor
}

func defaultJSONName(name string) string {
	words := strings.Split(name, "_")
	for i, word := range words {
		if i > 0 && word != "" {
			words[i] = strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return strings.Join(words, "")
}

// isBuiltIn reports whether registries have a file without its registration. They lack Google's other files, such as those of google/api.
func isBuiltIn(path string) bool {
	return strings.HasPrefix(path, "google/protobuf/") || strings.HasPrefix(path, "google/type/")
}

// submitFile finds or registers a file after its imports. Registries accept a descriptor in Base64 for the text, and look for the
// subject of a reference in the context of the schema that has it.
func submitFile(
	subject string, file protoreflect.FileDescriptor, describe func(protoreflect.FileDescriptor) *descriptorpb.FileDescriptorProto,
	submit func(subject string, schema sr.Schema) (sr.SubjectSchema, error),
) (sr.SubjectSchema, error) {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(describe(file))
	if err != nil {
		return sr.SubjectSchema{}, err
	}
	schema := sr.Schema{Schema: base64.StdEncoding.EncodeToString(data)}
	for i := range file.Imports().Len() {
		if other := file.Imports().Get(i); !isBuiltIn(other.Path()) {
			found, err := submitFile(schemas.ContextOf(subject)+other.Path(), other, describe, submit)
			if err != nil {
				return found, err
			}
			schema.References = append(schema.References, sr.SchemaReference{Name: other.Path(), Subject: other.Path(), Version: found.Version})
		}
	}
	return submit(subject, schema)
}
