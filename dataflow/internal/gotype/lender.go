// SPDX-License-Identifier: Apache-2.0

package gotype

// This file finds the structs whose methods for JSON or text come from an embedded field. Package reflect does not say where a method comes
// from, so the text of a sample is compared with that of the field.

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"time"
)

// Lender returns the name of an embedded field, such as a time.Time, whose methods would write it in place of the whole struct, although that
// has other fields.
func (t *Type) Lender() string {
	f, _ := t.lender()
	return f.GoName
}

// ObjectLender returns the field that Lender names, if that writes itself as a JSON object.
func (t *Type) ObjectLender() (f Field, found bool) {
	f, text := t.lender()
	return f, strings.HasPrefix(text, "{")
}

// lender also returns the text of the sample, or "" if there is no such field.
func (t *Type) lender() (Field, string) {
	if t.Kind != Struct || !t.Writes.hasText() || !slices.ContainsFunc(t.members, func(m member) bool { return m.Anonymous }) {
		return Field{}, ""
	}
	fields := t.Fields(Rules{Tags: []string{"json"}, Inline: func(Field) bool { return false }})
	sample := reflect.New(t.Go).Elem()
	allocateEmbedded(sample, maxEmbedding)
	marked := false
	for _, f := range fields {
		if !f.Embedded || !f.Type.Plain().Writes.hasText() {
			marked = mark(f.Fill(sample), maxEmbedding) || marked
		}
	}
	own := textOf(sample)
	// A method of the struct itself may write an object that omits its empty fields.
	mayOmit := strings.HasPrefix(own, "{") && !marked && slices.ContainsFunc(fields, func(f Field) bool { return !f.Embedded })
	if len(fields) < 2 || own == "" || mayOmit {
		return Field{}, ""
	}
	for _, f := range fields {
		if f.Embedded && f.Type.Plain().Writes.hasText() && own == textOf(reflect.Indirect(f.Fill(sample))) {
			return f, own
		}
	}
	return Field{}, ""
}

func (m Methods) hasText() bool { return m.JSON || m.Text || m.Append }

// maxEmbedding ends the allocation for a struct that embeds a pointer to itself.
const maxEmbedding = 8

// allocateEmbedded sets the embedded pointers of a struct, so that their methods can be called.
func allocateEmbedded(v reflect.Value, depth int) {
	if v.Kind() != reflect.Struct || depth == 0 {
		return
	}
	for i := range v.NumField() {
		if !v.Type().Field(i).Anonymous {
			continue
		}
		field := exposed(v, i)
		if field.Kind() == reflect.Pointer {
			field.Set(reflect.New(field.Type().Elem()))
		}
		allocateEmbedded(reflect.Indirect(field), depth-1)
	}
}

// mark gives a value another one than zero, and reports whether it could.
func mark(v reflect.Value, depth int) bool {
	switch {
	case depth == 0:
		return false
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(1, 0)))
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.CanFloat():
		v.SetFloat(1)
	case v.Kind() == reflect.String:
		v.SetString("1")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	default:
		return markParts(v, depth-1)
	}
	return true
}

func markParts(v reflect.Value, depth int) (marked bool) {
	switch t := v.Type(); t.Kind() {
	case reflect.Slice:
		v.Set(reflect.MakeSlice(t, 1, 1))
		return true
	case reflect.Map:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(reflect.Zero(t.Key()), reflect.Zero(t.Elem()))
		return true
	case reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
		mark(v.Elem(), depth)
		return true
	case reflect.Array:
		return v.Len() > 0 && mark(v.Index(0), depth)
	case reflect.Interface:
		if t.NumMethod() == 0 {
			v.Set(reflect.ValueOf(1))
		}
		return !v.IsNil()
	case reflect.Struct:
		for i := range v.NumField() {
			marked = mark(exposed(v, i), depth) || marked
		}
	default:
	}
	return marked
}

// textOf returns what the methods of an addressable value write, or "" if they fail.
func textOf(v reflect.Value) string {
	defer func() { _ = recover() }() // A method need not expect the sample.
	pointer := v.Addr().Interface()
	writes, _ := methodsOf(v.Type())
	var text []byte
	if appender, ok := pointer.(encoding.TextAppender); ok && !writes.JSON && !writes.Text {
		text, _ = appender.AppendText([]byte{'"'})
	} else {
		text, _ = json.Marshal(pointer)
	}
	return string(text)
}
