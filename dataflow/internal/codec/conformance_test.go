// SPDX-License-Identifier: Apache-2.0

package codec_test

// This file runs the conformance suite for a state that an earlier build has stored with its fields in other places.

import (
	"reflect"
	"slices"
	"testing"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/conformtest"
)

// earlierType has the fields of a record in reverse order, and one more. Those that the record embeds are at its top level, and the record's
// own are in a struct, apart from the first.
func earlierType(s *conformtest.Shape) reflect.Type {
	outer := []reflect.StructField{{Name: "Removed", Type: reflect.TypeFor[map[string][]*int8]()}}
	inner := []reflect.StructField{}
	for i, f := range slices.Backward(s.Fields) {
		field := reflect.StructField{Name: s.Type.FieldByIndex(f.Index).Name, Type: f.Shape.Type}
		if len(f.Index) == 1 && i > 0 {
			inner = append(inner, field)
		} else {
			outer = append(outer, field)
		}
	}
	return reflect.StructOf(append(outer, reflect.StructField{Name: "Inner", Type: reflect.StructOf(inner)}))
}

func TestAStateThroughAnUpgrade(t *testing.T) {
	conformtest.Run(t, conformtest.Connector{Unexported: true, Carry: func(t *testing.T, cases []*conformtest.Case) {
		t.Helper()
		for _, c := range cases {
			earlier := earlierType(c.Shape)
			upgrade, err := codec.Upgrader(earlier, c.Shape.Type)
			if err != nil {
				t.Fatalf("%v to %v: %v", earlier, c.Shape.Type, err)
			}
			for _, r := range c.Records {
				old := reflect.New(earlier).Elem()
				old.Field(0).Set(reflect.ValueOf(map[string][]*int8{"a": {new(int8), nil}}))
				for _, f := range c.Shape.Fields {
					name := c.Shape.Type.FieldByIndex(f.Index).Name
					field := old.FieldByName(name)
					if !field.IsValid() {
						field = old.FieldByName("Inner").FieldByName(name)
					}
					field.Set(r.Value.FieldByIndex(f.Index))
				}
				var value reflect.Value
				value, r.Err = upgrade(old)
				if r.Err == nil {
					r.Read(value)
				}
			}
		}
	}})
}
