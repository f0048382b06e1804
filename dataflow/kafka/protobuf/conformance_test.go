// SPDX-License-Identifier: Apache-2.0

package protobuf

// This file compares the format with Google's Protobuf for Java. A generated type becomes the message type Outer.Row, which follows a map.

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"math/big"
	"reflect"
	"strconv"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/internal/testbed"
)

// hasMessageType says which shapes Protobuf has.
func hasMessageType(s *conformtest.Shape) bool {
	if s.Elem != nil {
		return s.Elem.Elem == nil && (s.Kind != conformtest.Map || s.Type.Key().Kind() == reflect.String)
	}
	return s.Kind <= conformtest.Bytes || s.Kind == conformtest.Struct && s.Type.Name() == ""
}

// describe adds a message type for a struct to parent, and returns its full name.
func describe(parent *descriptorpb.DescriptorProto, scope, name string, s *conformtest.Shape) string {
	message := &descriptorpb.DescriptorProto{Name: &name}
	parent.NestedType = append(parent.NestedType, message)
	scope += "." + name
	var oneofs int32
	for i, f := range s.Fields {
		field := describeField(message, scope, "f_"+strconv.Itoa(i), f.Shape)
		field.Name = new(f.Name)
		field.Number = new(int32(i + 1))
		if f.Shape.Kind == conformtest.Nullable {
			message.OneofDecl = append(message.OneofDecl, &descriptorpb.OneofDescriptorProto{Name: new("_" + f.Name)})
			field.OneofIndex = new(oneofs)
			oneofs++
		}
		if f.Shape.Kind == conformtest.Map {
			addMap(message, scope, field)
		}
		message.Field = append(message.Field, field)
	}
	return scope
}

func describeField(message *descriptorpb.DescriptorProto, scope, name string, s *conformtest.Shape) *descriptorpb.FieldDescriptorProto {
	field := &descriptorpb.FieldDescriptorProto{Label: descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum()}
	if s.Kind == conformtest.List {
		field.Label = descriptorpb.FieldDescriptorProto_LABEL_REPEATED.Enum()
	}
	s = s.Leaf()
	kinds := map[conformtest.Kind]protoreflect.Kind{
		conformtest.Bool: protoreflect.BoolKind, conformtest.Int: protoreflect.Sint64Kind, conformtest.Uint: protoreflect.Uint64Kind,
		conformtest.Float: protoreflect.DoubleKind, conformtest.String: protoreflect.StringKind, conformtest.Bytes: protoreflect.BytesKind,
	}
	field.Type = descriptorpb.FieldDescriptorProto_Type(cmp.Or(kinds[s.Kind], protoreflect.MessageKind)).Enum()
	if s.Kind == conformtest.Struct {
		field.TypeName = new(describe(message, scope, "Type_"+name, s))
	}
	return field
}

// addMap turns a field into a map of its values.
func addMap(message *descriptorpb.DescriptorProto, scope string, field *descriptorpb.FieldDescriptorProto) {
	name := defaultJSONName("_"+field.GetName()) + "Entry"
	message.NestedType = append(message.NestedType, &descriptorpb.DescriptorProto{
		Name: &name, Options: &descriptorpb.MessageOptions{MapEntry: new(true)},
		Field: []*descriptorpb.FieldDescriptorProto{
			{Name: new("key"), Number: new(int32(1)), Label: field.Label, Type: descriptorpb.FieldDescriptorProto_TYPE_STRING.Enum()},
			{Name: new("value"), Number: new(int32(2)), Label: field.Label, Type: field.Type, TypeName: field.TypeName},
		},
	})
	field.Label = descriptorpb.FieldDescriptorProto_LABEL_REPEATED.Enum()
	field.Type = descriptorpb.FieldDescriptorProto_TYPE_MESSAGE.Enum()
	field.TypeName = new(scope + "." + name)
}

// rowType returns the type shop.Outer.Row, with the names for JSON that protoc adds. Outer has the given other types before it.
func rowType(t *testing.T, s *conformtest.Shape, before ...string) protoreflect.MessageDescriptor {
	t.Helper()
	labels := &descriptorpb.FieldDescriptorProto{Name: new("my_labels"), JsonName: new("myLabels"), Number: new(int32(1)), Type: descriptorpb.FieldDescriptorProto_TYPE_BOOL.Enum()}
	outer := &descriptorpb.DescriptorProto{Name: new("Outer"), Field: []*descriptorpb.FieldDescriptorProto{labels}}
	addMap(outer, ".shop.Outer", labels)
	for _, name := range before {
		outer.NestedType = append(outer.NestedType, &descriptorpb.DescriptorProto{Name: new(name)})
	}
	describe(outer, ".shop.Outer", "Row", s)
	for _, message := range outer.GetNestedType() {
		for _, f := range message.GetField() {
			f.JsonName = new(defaultJSONName(f.GetName()))
		}
	}
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: new("shop.proto"), Package: new("shop"), Syntax: new("proto3"), MessageType: []*descriptorpb.DescriptorProto{outer},
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return file.Messages().Get(0).Messages().ByName("Row")
}

func inBase64(t *testing.T, file *descriptorpb.FileDescriptorProto) string {
	t.Helper()
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(data)
}

func messageOf(of protoreflect.MessageDescriptor, tree any) *dynamicpb.Message {
	m := dynamicpb.NewMessage(of)
	members, _ := tree.(map[string]any)
	for name, member := range members {
		f := of.Fields().ByName(protoreflect.Name(name))
		entries, _ := member.(map[string]any)
		list, _ := member.([]any)
		switch {
		case member == nil:
		case f.IsMap():
			for key, entry := range entries {
				m.Mutable(f).Map().Set(protoreflect.ValueOfString(key).MapKey(), valueOf(f.MapValue(), entry))
			}
		case f.IsList():
			for _, element := range list {
				m.Mutable(f).List().Append(valueOf(f, element))
			}
		default:
			m.Set(f, valueOf(f, member))
		}
	}
	return m
}

func valueOf(f protoreflect.FieldDescriptor, tree any) protoreflect.Value {
	switch number, _ := tree.(*big.Rat); f.Kind() {
	case protoreflect.MessageKind:
		return protoreflect.ValueOfMessage(messageOf(f.Message(), tree))
	case protoreflect.Sint64Kind:
		return protoreflect.ValueOfInt64(number.Num().Int64())
	case protoreflect.Uint64Kind:
		return protoreflect.ValueOfUint64(number.Num().Uint64())
	default:
		return protoreflect.ValueOf(tree)
	}
}

func TestConformance(t *testing.T) {
	testbed.Long(t)
	java := conformtest.Java(t)
	conformtest.Run(t, conformtest.Connector{Allows: hasMessageType, Carry: func(t *testing.T, cases []*conformtest.Case) { //nolint:thelper // It is no helper.
		var requests []conformtest.Request
		var types []protoreflect.MessageDescriptor
		for _, c := range cases {
			own := rowType(t, c.Shape)
			var framed, bodies [][]byte
			for _, r := range c.Records {
				var data []byte
				data, r.Err = appendMessage(nil, pathOf(own), messageOf(own, r.Want()))
				if r.Err == nil {
					framed = append(framed, data)
					bodies = append(bodies, data[1+len(pathOf(own)):])
				}
			}
			schema := inBase64(t, asInSource(own.ParentFile()))
			types = append(types, own)
			requests = append(requests,
				conformtest.Request{"do": "read_protobuf", "schema": schema, "records": framed}, conformtest.Request{"do": "write_protobuf", "schema": schema, "records": bodies})
		}
		answers := java.Ask(t, requests)
		for i, c := range cases {
			c.Saw("Java", answers[2*i])
			r := &reader{file: outlineOf(fmt.Sprint(requests[2*i]["schema"])), own: types[i]}
			records := c.Accepted()
			for j, record := range records {
				data, _ := answers[2*i+1].Value(j, len(records)).([]byte)
				got := dynamicpb.NewMessage(types[i])
				body, err := r.bodyOf(data)
				if err = cmp.Or(err, proto.Unmarshal(body, got)); err != nil || !proto.Equal(got, messageOf(types[i], record.Want())) {
					record.Saw("gust", fmt.Errorf("the record from Java is read as %v, with the error %w", got, err))
				}
			}
		}
	}})
}
