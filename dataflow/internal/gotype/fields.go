// SPDX-License-Identifier: Apache-2.0

package gotype

// This file lists the fields of a struct, including those that it embeds.

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Field is a field of a struct, or of one that it embeds.
type Field struct {
	// Name is that in the tag, or else GoName. Named says which.
	Name, GoName string
	Named        bool
	// Options has the rest of the tag that applies, and Tag has all tags.
	Options Options
	Tag     reflect.StructTag
	Type    *Type
	// Index is the path to the field, as for reflect.Value.FieldByIndex.
	Index []int
	// Offset is that of the field within the struct, unless it is Optional.
	Offset uintptr
	// Embedded says that the field itself is embedded. Hidden says that it is not exported, and InKey that its struct is.
	Embedded, Hidden, InKey bool
	// Optional says that the path leads through an embedded pointer, so that the field may be missing.
	Optional bool
	// Bound says that the field is the start or the end of a Window. It is a whole number of milliseconds, and a user cannot tag it.
	Bound bool
	// Outcome says that the field is the Value of a Result.
	Outcome bool
}

// Rules has what connectors differ in when they list fields.
type Rules struct {
	// Tags has the keys of the tags that name fields. The first that a field has applies. Only the name is taken from any but the first key.
	Tags []string
	// Inline reports whether the fields of a struct, or of a pointer to one, replace the field that holds it. The default is [Field.Promotes].
	Inline func(Field) bool
	// Hidden also lists the unexported fields of a struct that is not InKey, for a connector that refuses them.
	Hidden bool
}

// Fields returns the fields of a Struct or a Wrapper in their order. It leaves out those with the tag "-", and those that are not exported
// unless their struct is InKey. Several fields may have one name; see [Unique] and [Dominant].
func (t *Type) Fields(r Rules) []Field {
	if r.Inline == nil {
		r.Inline = Field.Promotes
	}
	return r.appendFields(nil, t, Field{}, nil)
}

// appendFields adds the fields of t, which is held by the field outer within the structs around.
func (r Rules) appendFields(fields []Field, t *Type, outer Field, around []reflect.Type) []Field {
	around = append(slices.Clone(around), t.Go)
	for _, m := range t.members {
		f, kept := r.fieldOf(m)
		f.Index = slices.Concat(outer.Index, m.Index)
		f.Offset = outer.Offset + m.Offset
		f.Optional = outer.Optional
		f.InKey = t.InKey
		f.Bound = t.Is("Window")
		f.Outcome = t.Is("Result") && m.Name == "Value"
		inner := m.of
		if inner.Go.Kind() == reflect.Pointer {
			inner = inner.Elem
		}
		isStruct := inner.Kind == Struct || inner.Wrapper
		switch {
		case !kept:
		case f.Hidden && !t.InKey && !r.Hidden && (!f.Embedded || !isStruct):
		case !isStruct || !r.Inline(f):
			fields = append(fields, f)
		case !slices.Contains(around, inner.Go):
			f.Optional = f.Optional || inner != m.of
			fields = r.appendFields(fields, inner, f, around)
		}
	}
	return fields
}

func (r Rules) fieldOf(m member) (f Field, kept bool) {
	f = Field{GoName: m.Name, Tag: m.Tag, Type: m.of, Embedded: m.Anonymous, Hidden: !m.IsExported()}
	for i, key := range r.Tags {
		tag := m.Tag.Get(key)
		if tag == "-" {
			return f, false
		}
		if tag != "" {
			f.Name, f.Options = ParseTag(tag)
			if i > 0 {
				f.Options = nil
			}
			break
		}
	}
	f.Named = f.Name != ""
	f.Name = cmp.Or(f.Name, m.Name)
	return f, true
}

// Promotes reports whether a field is embedded and its tag gives it no name, which is when package encoding/json inlines it.
func (f Field) Promotes() bool { return f.Embedded && !f.Named }

// Get returns the field of a struct, or false if an embedded pointer on its path is nil. The result can be used even if it is Hidden.
func (f *Field) Get(v reflect.Value) (reflect.Value, bool) {
	if len(f.Index) == 1 && !f.Hidden {
		return v.Field(f.Index[0]), true
	}
	for _, i := range f.Index {
		if v.Kind() == reflect.Pointer {
			if v.IsNil() {
				return reflect.Value{}, false
			}
			v = v.Elem()
		}
		v = exposed(v, i)
	}
	return v, true
}

// Fill returns the field of an addressable struct to be set. It allocates the embedded pointers on its path.
func (f *Field) Fill(v reflect.Value) reflect.Value {
	if len(f.Index) == 1 && !f.Hidden {
		return v.Field(f.Index[0])
	}
	for _, i := range f.Index {
		if v.Kind() == reflect.Pointer {
			if v.IsNil() {
				v.Set(reflect.New(v.Type().Elem()))
			}
			v = v.Elem()
		}
		v = exposed(v, i)
	}
	return v
}

// exposed returns a field without the restrictions that package reflect puts on those that are not exported.
func exposed(v reflect.Value, i int) reflect.Value {
	if field := v.Field(i); field.CanInterface() {
		return field
	}
	field := Addressable(v).Field(i)
	return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
}

// Refuse returns an error about the field or its value. The reason should end with the remedy.
func (f *Field) Refuse(reason error) error { return fmt.Errorf("field %s: %w", f.GoName, reason) }

// Unique returns an error if two fields have the same name.
func Unique(fields []Field) error {
	for i, f := range fields {
		if at := slices.IndexFunc(fields[:i], func(other Field) bool { return other.Name == f.Name }); at >= 0 {
			return sameName(fields[at], f)
		}
	}
	return nil
}

func sameName(a, b Field) error {
	return fmt.Errorf("the fields %s and %s both have the name %q; give one another name in its tag", a.GoName, b.GoName, a.Name)
}

// Dominant leaves out the fields that another of the same name overrides, because it comes first by compare. Two that are level are an error.
func Dominant(fields []Field, compare func(a, b Field) int) (kept []Field, err error) {
	for _, f := range fields {
		if !slices.ContainsFunc(fields, func(other Field) bool { return other.Name == f.Name && compare(other, f) < 0 }) {
			kept = append(kept, f)
		}
	}
	return kept, Unique(kept)
}

// ByDepth puts the field first that is embedded less deeply.
func ByDepth(a, b Field) int { return cmp.Compare(len(a.Index), len(b.Index)) }

// ByTag puts the field first whose tag has its name.
func ByTag(a, b Field) int {
	switch {
	case a.Named == b.Named:
		return 0
	case a.Named:
		return -1
	}
	return 1
}

// Option is a part of a tag after the name: "list", "decimal(2:4)" or "alias=old".
type Option struct{ Name, Argument string }

// Options has the options of a tag in their order.
type Options []Option

// ParseTag divides a tag at the commas that are not in brackets. The option default takes the rest of the tag.
func ParseTag(tag string) (name string, options Options) {
	name, rest, _ := strings.Cut(tag, ",")
	for rest != "" {
		end := optionEnd(rest)
		text := strings.TrimSpace(rest[:end])
		rest = rest[min(end+1, len(rest)):]
		switch at := strings.IndexAny(text, "(="); {
		case text == "":
		case at < 0:
			options = append(options, Option{Name: text})
		case text[at] == '(':
			options = append(options, Option{text[:at], strings.TrimSuffix(text[at+1:], ")")})
		default:
			options = append(options, Option{text[:at], text[at+1:]})
		}
	}
	return name, options
}

func optionEnd(text string) int {
	if strings.HasPrefix(text, "default=") {
		return len(text)
	}
	depth := 0
	for i, c := range text {
		switch {
		case c == '(' || c == '[':
			depth++
		case c == ')' || c == ']':
			depth--
		case c == ',' && depth <= 0:
			return i
		}
	}
	return len(text)
}

// Get returns the argument of the first option that has a name.
func (o Options) Get(name string) (argument string, found bool) {
	if at := slices.IndexFunc(o, func(option Option) bool { return option.Name == name }); at >= 0 {
		return o[at].Argument, true
	}
	return "", false
}

// Has reports whether there is an option that has a name.
func (o Options) Has(name string) bool {
	_, found := o.Get(name)
	return found
}
