// SPDX-License-Identifier: Apache-2.0

package avro

// This file finds the fields of a struct that a schema would never fill, as happens when their tags are forgotten.

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/avro"
)

func checkFields(t reflect.Type, node *avro.SchemaNode) error {
	switch kind := t.Kind(); {
	case node == nil:
	case kind == reflect.Pointer:
		return checkFields(t.Elem(), node)
	case len(node.Branches) > 0:
		// A struct for a union of several records has the fields of all, so it cannot be checked.
		if others := slices.DeleteFunc(slices.Clone(node.Branches), func(n avro.SchemaNode) bool { return n.Type == "null" }); len(others) == 1 {
			return checkFields(t, &others[0])
		}
	case kind == reflect.Slice || kind == reflect.Array:
		return checkFields(t.Elem(), node.Items)
	case kind == reflect.Map:
		return checkFields(t.Elem(), node.Values)
	case kind == reflect.Struct && node.Type == "record":
		for field := range t.Fields() {
			if err := checkField(field, node); err != nil {
				return err
			}
		}
	}
	return nil
}

// resembles reports whether two names differ only in case and underscores, as user_id and UserID do.
func resembles(a, b string) bool {
	return strings.EqualFold(strings.ReplaceAll(a, "_", ""), strings.ReplaceAll(b, "_", ""))
}

func checkField(field reflect.StructField, record *avro.SchemaNode) error {
	tag := strings.Split(field.Tag.Get("avro"), ",")
	name := cmp.Or(tag[0], field.Name)
	switch i := slices.IndexFunc(record.Fields, func(f avro.SchemaField) bool { return resembles(f.Name, name) }); {
	case field.Anonymous && tag[0] == "" || slices.Contains(tag[1:], "inline"):
		return checkFields(field.Type, record)
	case !field.IsExported() || name == "-":
	case slices.ContainsFunc(record.Fields, func(f avro.SchemaField) bool { return f.Name == name }):
		i = slices.IndexFunc(record.Fields, func(f avro.SchemaField) bool { return f.Name == name })
		return checkFields(field.Type, &record.Fields[i].Type)
	case i >= 0 && (tag[0] == "" || strings.EqualFold(record.Fields[i].Name, name)):
		return fmt.Errorf("the field %s needs the tag `avro:%q`", field.Name, record.Fields[i].Name)
	case field.Type.Kind() != reflect.Pointer && !slices.Contains(tag[1:], "omitzero"):
		return fmt.Errorf("the record %s has no field %q; if it may be missing, make %s a pointer or give its tag the option omitzero", record.Name, name, field.Name)
	}
	return nil
}
