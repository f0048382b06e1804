// SPDX-License-Identifier: Apache-2.0

package protobuf

import (
	"testing"
)

const schema = `syntax = "proto3"; // message Comment {
message A { option (x) = { text: "} message Quoted {" }; map<string, int32> m = 1; enum E { Z = 0; } message B { /* } */ message C {} } }
message D { oneof message { string s = 1; } }`

func TestNamesOfMessageTypes(t *testing.T) {
	for want, path := range map[string][]int{"A": {0}, "B": {0, 0}, "C": {0, 0, 0}, "D": {1}, "": {1, 0}} {
		if got := outlineOf(schema).nameAt(path); got != want {
			t.Errorf("%v: got %q, want %q", path, got, want)
		}
	}
}

func FuzzOutline(f *testing.F) {
	f.Add(schema, 0)
	f.Fuzz(func(t *testing.T, text string, index int) {
		if name := outlineOf(text).nameAt([]int{index}); name != "" && index < 0 {
			t.Errorf("the index %d gives %q", index, name)
		}
	})
}
