// SPDX-License-Identifier: Apache-2.0

package protobuf

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/types/known/apipb"
)

const schema = `syntax = "proto3"; package a.b; // message Comment {
message A { option (x) = { text: "} message Quoted {" }; map<string, int32> m = 1; enum E { Z = 0; } message B { /* } */ message C {} } }
message D { oneof message { string s = 1 [(y) = { n: 2; }, json_name = "S"]; } repeated A.E e = 0x2; reserved 3; }`

func TestNamesOfMessageTypes(t *testing.T) {
	file := outlineOf(schema)
	for want, path := range map[string][]int{"a.b.A": {0}, "a.b.A.B": {0, 0}, "a.b.A.B.C": {0, 0, 0}, "a.b.D": {1}} {
		if got := file.at(path, countsStated); got != file.find(want) || fmt.Sprint(got.path()) != fmt.Sprint(path) {
			t.Errorf("%v: got %+v, want %s", path, got, want)
		}
	}
	d := file.find("a.b.D")
	if _, isEnum := d.resolve("A.E"); !isEnum || fmt.Sprint(d.fields) != "[{s 1 string false true} {e 2 A.E true false}]" || file.at([]int{1, 0}, countsAll) != nil {
		t.Error(isEnum, d.fields)
	}
}

func FuzzOutline(f *testing.F) {
	f.Add(schema, []byte{2, 2})
	f.Add("message Api { repeated Method methods = 2; uint64 syntax = 7; } message Method { Api name = 1; }", []byte{0, 0x38, 1})
	f.Fuzz(func(_ *testing.T, text string, data []byte) {
		r := reader{file: outlineOf(text), own: new(apipb.Api).ProtoReflect().Descriptor()}
		_, _ = r.bodyOf(data)
	})
}
