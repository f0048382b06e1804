// SPDX-License-Identifier: Apache-2.0

package protobuf

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/typepb"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

func TestImportsThatRegistriesLackAreRegistered(t *testing.T) {
	imports := []string{"google/protobuf/timestamp.proto", "google/type/money.proto", "google/api/field_behavior.proto"}
	set := &descriptorpb.FileDescriptorSet{File: []*descriptorpb.FileDescriptorProto{{Name: new("shop.proto"), Dependency: imports}}}
	for _, path := range imports {
		set.File = append(set.File, &descriptorpb.FileDescriptorProto{Name: new(path)})
	}
	files, err := protodesc.NewFiles(set)
	if err != nil {
		t.Fatal(err)
	}
	file, err := files.FindFileByPath("shop.proto")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	_, err = submitFile(":.eu:orders", file, asInSource, func(subject string, schema sr.Schema) (sr.SubjectSchema, error) {
		got = append(got, fmt.Sprint(subject, " ", len(schema.References)))
		return sr.SubjectSchema{}, nil
	})
	if err != nil || fmt.Sprint(got) != "[:.eu:google/api/field_behavior.proto 0 :.eu:orders 1]" {
		t.Error(got, err)
	}
}

// smallRow has one field, N, of the type sint64.
func smallRow(t *testing.T, before ...string) protoreflect.MessageDescriptor {
	t.Helper()
	return rowType(t, &conformtest.Shape{Fields: []conformtest.Field{{Name: "N", Shape: &conformtest.Shape{Kind: conformtest.Int}}}}, before...)
}

func TestWhichRecordsAreAccepted(t *testing.T) {
	duration := new(durationpb.Duration).ProtoReflect().Descriptor()
	row := smallRow(t, "First")
	const google = "package google.protobuf; message Duration "
	const nanos = "\x00\x10\x80\x80\x80\x80\x10"
	const source = "package shop; message Outer { map<string, bool> my_labels = 1; message First {} message Row { sint64 N = 1; } }"
	released := inBase64(t, protodesc.ToFileDescriptorProto(row.ParentFile()))
	current := inBase64(t, asInSource(row.ParentFile()))
	for _, c := range []struct {
		own                   protoreflect.MessageDescriptor
		schema, data, problem string
	}{
		{duration, "package billing; message Duration { int32 months = 1; }", "\x00", "the field 1 is months there"},
		{duration, "package billing; message Duration { int32 months = 5; }", "\x00", "lacks the field"},
		{duration, "package billing; message Duration { int64 seconds = 1; string note = 3; }", "\x00", ""},
		{duration, google + "{ int64 renamed = 1; }", "\x00", ""},
		{duration, google + "{ sint64 seconds = 1; }", "\x00\x08\x02", "has the type sint64"},
		{duration, google + "{ sint64 seconds = 1; int32 nanos = 2; }", "\x00\x10\x07", ""},
		{duration, google + "{ repeated int64 seconds = 1; }", "\x00\x0a\x01\x02", "is repeated"},
		{duration, google + "{ int64 nanos = 2; }", "\x00\x10\x07", ""},
		{duration, google + "{ int64 nanos = 2; }", nanos, "does not fit the type int32"},
		{row, current, "\x04\x00\x04", ""},
		{row, current, "\x04\x00\x02", `"shop.Outer.First"`},
		{row, released, "\x04\x00\x02", ""},
		{row, released, "\x04\x00\x04", ""},
		{row, source, "\x04\x00\x02", ""},
		{row, source, "\x04\x00\x04", ""},
		{row, source, "\x04\x00\x06", "no message type"},
		{smallRow(t), inBase64(t, asInSource(smallRow(t).ParentFile())), "\x04\x00\x00", ""},
	} {
		r := reader{file: outlineOf(c.schema), own: c.own}
		if _, err := r.bodyOf([]byte(c.data)); (err == nil) != (c.problem == "") || !strings.Contains(fmt.Sprint(err), c.problem) {
			t.Errorf("%q with %s: got %v, want %q", c.data, c.schema, err, c.problem)
		}
	}
}

func TestImportedTypesAreComparedToo(t *testing.T) {
	const schema = "package google.protobuf; message Type { SourceContext source_context = 5; Style syntax = 6; }"
	for fields, want := range map[string]string{"string file_name = 1;": "<nil>", "int32 file_name = 1;": "has the type int32"} {
		imported := "package google.protobuf; enum Style { A = 0; } message SourceContext { " + fields + " }"
		r := reader{file: outlineOf(schema, imported), own: new(typepb.Type).ProtoReflect().Descriptor()}
		if _, err := r.bodyOf([]byte("\x00\x2a\x02\x08\x01\x30\x01")); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// textRegistrar compares texts, as Confluent's registry does. The ID and the version of a schema are its place, from 1.
func textRegistrar(stored ...string) schemas.Registrar {
	version := func(_ string, n int) (sr.SubjectSchema, error) {
		if n == -1 {
			n = len(stored)
		}
		if n == 0 {
			return sr.SubjectSchema{}, schemas.ErrNotFound
		}
		return sr.SubjectSchema{ID: n, Schema: sr.Schema{Schema: stored[n-1]}}, nil
	}
	return schemas.Registrar{
		Version: version, ByID: version,
		Find: func(_ string, s sr.Schema) (sr.SubjectSchema, error) {
			return version("", slices.Index(stored, s.Schema)+1)
		},
		Register: func(_ string, s sr.Schema) (sr.SubjectSchema, error) {
			stored = append(stored, s.Schema)
			return version("", -1)
		},
		Versions: func(string) ([]int, error) { return []int{1, 2, 3}[:len(stored)], nil },
	}
}

func TestWhichSchemaIsWritten(t *testing.T) {
	own := smallRow(t)
	source := func(fields string) string {
		return "package shop; message Outer { map<string, bool> my_labels = 1; message Row { " + fields + " } }"
	}
	same := source("sint64 N = 1;")
	wider := source("sint64 N = 1; bool b = 2;")
	fromJava := asInSource(own.ParentFile())
	if strings.Contains(fromJava.String(), "json_name") {
		t.Error(fromJava)
	}
	for _, c := range []struct {
		option Option
		stored []string
		want   string
	}{
		{Subject("s"), []string{wider}, "2 [0 1] <nil>"},
		{Subject("s"), []string{inBase64(t, protodesc.ToFileDescriptorProto(own.ParentFile()))}, "1 [0 1] <nil>"},
		{Registered(), []string{inBase64(t, fromJava), same}, "1 [0 1] <nil>"},
		{Registered(), []string{source(""), same, wider}, "2 [0 0] <nil>"},
		{Registered(), []string{wider}, "the options Latest and ID"},
		{Latest(), []string{same, wider}, "2 [0 0] <nil>"},
		{Latest(), []string{same, source("")}, "lacks the field shop.Outer.Row.N"},
		{Latest(), []string{source("sint32 N = 1;")}, "another type of integer"},
		{ID(1), []string{same, wider}, "1 [0 0] <nil>"},
		{ID(1), []string{"message Other {}"}, "no message type of that name"},
	} {
		var o options
		c.option.apply(&o)
		id, path, err := o.schemaFor(own, "s", textRegistrar(c.stored...))
		if got := fmt.Sprint(id, path, err); !strings.Contains(got, c.want) {
			t.Errorf("%q: got %s, want %s", c.stored, got, c.want)
		}
	}
}
