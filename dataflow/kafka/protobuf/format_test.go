// SPDX-License-Identifier: Apache-2.0

package protobuf

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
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
	_, err = registerFile("orders", file, func(subject string, schema sr.Schema) (sr.SubjectSchema, error) {
		got = append(got, fmt.Sprint(subject, " ", len(schema.References)))
		return sr.SubjectSchema{}, nil
	})
	if err != nil || fmt.Sprint(got) != "[google/api/field_behavior.proto 0 orders 1]" {
		t.Error(got, err)
	}
}
