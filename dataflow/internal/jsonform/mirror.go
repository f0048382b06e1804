// SPDX-License-Identifier: Apache-2.0

package jsonform

// This file derives a type in which package encoding/json sees all parts of another, or says why there is none.

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// mirror stands in for a type. A nil mirror is the type itself.
type mirror struct {
	of reflect.Type
	// convert fills dst, which is zero. If outward is true, then dst is the mirror's value, and otherwise src is.
	convert func(dst, src reflect.Value, outward bool) error
}

func (m *mirror) copy(dst, src reflect.Value, outward bool) error {
	if m == nil {
		dst.Set(src)
		return nil
	}
	return m.convert(dst, src, outward)
}

func (m *mirror) typeFor(t *gotype.Type) reflect.Type {
	if m == nil {
		return t.Go
	}
	return m.of
}

// mirrors derives the mirrors for one direction.
type mirrors struct {
	writing bool
	// open has the types that enclose the current one, and says whether each has been found within itself.
	open map[*gotype.Type]bool
	// held is not nil if the values in interfaces are mirrored too. within says that the current type is that of such a value.
	held   *heldMirrors
	within bool
}

func newMirrors(writing bool) mirrors {
	return mirrors{writing: writing, open: map[*gotype.Type]bool{}}
}

func (d mirrors) convertsItself(t *gotype.Type) bool {
	if d.writing {
		return writesItself(t)
	}
	return t.Reads.JSON || t.Reads.Text
}

// of returns the mirror of a type. addressable says that the library can call the methods of a pointer to the value.
func (d mirrors) of(t *gotype.Type, addressable bool) (m *mirror, err error) {
	_, again := d.open[t]
	d.open[t] = again
	if again {
		return nil, nil
	}
	defer delete(d.open, t)
	switch {
	case d.convertsItself(t):
		m, err = d.ofConverter(t, addressable)
	case t.Kind == gotype.Unsupported && d.writing:
		return nil, fmt.Errorf("JSON has nothing like %v; give it the method MarshalJSON, or leave it out with the tag `json:\"-\"`", t.Go)
	case t.Go.Kind() == reflect.Struct:
		m, err = d.ofStruct(t, addressable)
	case t.Kind == gotype.Nullable:
		m, err = d.ofPointer(t)
	case t.Kind == gotype.Any && d.held != nil && d.held.opens(t):
		return d.held.ofInterface(), nil
	case t.Kind == gotype.List:
		m, err = d.ofList(t, addressable)
	case t.Kind == gotype.Map:
		m, err = d.ofMap(t)
	}
	if m != nil && d.open[t] {
		return nil, fmt.Errorf("%v contains itself, and has parts that package encoding/json does not see; export them, or add the methods of that package", t.Go)
	}
	return m, err
}

// ofConverter handles a type that has methods for JSON or for text.
func (d mirrors) ofConverter(t *gotype.Type, addressable bool) (*mirror, error) {
	if lender, found := t.ObjectLender(); found {
		return d.ofJoined(t, lender)
	}
	if name := t.Lender(); name != "" {
		return nil, lenderError(t, name)
	}
	if addressable || !d.writing {
		return nil, nil
	}
	return &mirror{reflect.PointerTo(t.Go), func(dst, src reflect.Value, _ bool) error {
		dst.Set(gotype.Addressable(src).Addr())
		return nil
	}}, nil
}

func lenderError(t *gotype.Type, name string) error {
	return fmt.Errorf("%v has the methods of its embedded field %s, which leave out all other fields; give that field a name", t.Go, name)
}

func (d mirrors) ofPointer(t *gotype.Type) (*mirror, error) {
	inner, err := d.of(t.Elem, true)
	if inner == nil {
		return nil, err
	}
	return &mirror{reflect.PointerTo(inner.of), func(dst, src reflect.Value, outward bool) error {
		if src.IsNil() {
			return nil
		}
		dst.Set(reflect.New(dst.Type().Elem()))
		return inner.copy(dst.Elem(), src.Elem(), outward)
	}}, nil
}

func (d mirrors) ofList(t *gotype.Type, addressable bool) (*mirror, error) {
	isSlice := t.Go.Kind() == reflect.Slice
	inner, err := d.of(t.Elem, addressable || isSlice)
	if inner == nil {
		return nil, err
	}
	of := reflect.SliceOf(inner.of)
	if !isSlice {
		of = reflect.ArrayOf(t.Go.Len(), inner.of)
	}
	return &mirror{of, func(dst, src reflect.Value, outward bool) error {
		if isSlice && !src.IsNil() {
			dst.Set(reflect.MakeSlice(dst.Type(), src.Len(), src.Len()))
		}
		for i := range src.Len() {
			if err := inner.copy(dst.Index(i), src.Index(i), outward); err != nil {
				return err
			}
		}
		return nil
	}}, nil
}

func (d mirrors) ofMap(t *gotype.Type) (*mirror, error) {
	key := t.Key
	isName := slices.Contains([]gotype.Kind{gotype.String, gotype.Int, gotype.Uint, gotype.Duration, gotype.Any}, key.Kind) || key.Plain().Writes.Text
	if d.writing && !isName {
		return nil, fmt.Errorf("the keys of a JSON object cannot be of the type %v; use strings or integers, or add the method MarshalText", key.Go)
	}
	inner, err := d.of(t.Elem, !needsAddress(t.Elem))
	if inner == nil {
		return nil, err
	}
	return &mirror{reflect.MapOf(key.Go, inner.of), func(dst, src reflect.Value, outward bool) error {
		if src.IsNil() {
			return nil
		}
		dst.Set(reflect.MakeMapWithSize(dst.Type(), src.Len()))
		for name, value := range src.Seq2() {
			converted := reflect.New(dst.Type().Elem()).Elem()
			if err := inner.copy(converted, value, outward); err != nil {
				return err
			}
			dst.SetMapIndex(name, converted)
		}
		return nil
	}}, nil
}

// needsAddress reports whether a part of a value has its methods only on a pointer, as big.Int has. In a map, the library would write {}.
func needsAddress(t *gotype.Type) bool {
	switch {
	case t.Writes.JSON:
		return !t.Go.Implements(reflect.TypeFor[json.Marshaler]())
	case t.Writes.Text:
		return !t.Go.Implements(reflect.TypeFor[interface{ MarshalText() ([]byte, error) }]())
	case t.Go.Kind() == reflect.Array && t.Elem != nil:
		return needsAddress(t.Elem)
	}
	fields, _ := fieldsOf(t)
	return slices.ContainsFunc(fields, func(f gotype.Field) bool { return needsAddress(f.Type) })
}

// fieldsOf returns the members of an object. Those of a key that hides some are sorted, and have no options and no embedding, because
// that is how the keys of results have always been written.
func fieldsOf(t *gotype.Type) ([]gotype.Field, error) {
	rules := gotype.Rules{Tags: []string{"json"}, Inline: func(f gotype.Field) bool { return f.Promotes() || embeds(f) }}
	if !hides(t) {
		return gotype.Dominant(t.Fields(rules), func(a, b gotype.Field) int { return cmp.Or(gotype.ByDepth(a, b), gotype.ByTag(a, b)) })
	}
	rules.Inline = func(gotype.Field) bool { return false }
	fields := t.Fields(rules)
	for i := range fields {
		fields[i].Options = nil
	}
	slices.SortStableFunc(fields, func(a, b gotype.Field) int { return strings.Compare(a.Name, b.Name) })
	return fields, gotype.Unique(fields)
}

// embeds reports whether the option "embed" puts the members of a field into the enclosing object. Such a map takes all other members.
func embeds(f gotype.Field) bool { return !f.Named && f.Options.Has("embed") }

// hides reports whether a struct in a key, or a struct or an array within it, has a field that is not exported.
func hides(t *gotype.Type) bool {
	switch {
	case t.Writes.JSON || t.Writes.Text:
		return false
	case t.Go.Kind() == reflect.Array && t.Elem != nil:
		return hides(t.Elem)
	}
	valuesOnly := func(f gotype.Field) bool { return f.Promotes() && f.Type.Kind == gotype.Struct }
	fields := t.Fields(gotype.Rules{Tags: []string{"json"}, Inline: valuesOnly})
	return t.InKey && slices.ContainsFunc(fields, func(f gotype.Field) bool { return f.Hidden || hides(f.Type) })
}

var errOptional = errors.New("it is in an embedded pointer, beside parts that package encoding/json does not see; embed the struct itself")

func (d mirrors) ofStruct(t *gotype.Type, addressable bool) (*mirror, error) {
	fields, err := fieldsOf(t)
	if err != nil {
		return nil, err
	}
	return d.ofFields(fields, addressable, hides(t))
}

// ofFields returns the mirror of a struct that has only some fields. needed says that the struct itself will not do.
func (d mirrors) ofFields(fields []gotype.Field, addressable, needed bool) (_ *mirror, err error) {
	inner := make([]*mirror, len(fields))
	shown := make([]reflect.StructField, len(fields))
	for i, f := range fields {
		if d.within && f.Hidden && !isPlain(f.Type) {
			return nil, errForeign
		}
		if inner[i], err = d.of(f.Type, addressable || f.Optional || !needsAddress(f.Type)); err != nil {
			return nil, f.Refuse(err)
		}
		needed = needed || inner[i] != nil
		shown[i] = reflect.StructField{Name: "F" + strconv.Itoa(i), Type: inner[i].typeFor(f.Type), Tag: tagOf(f)}
	}
	if !needed {
		return nil, nil
	}
	if at := slices.IndexFunc(fields, func(f gotype.Field) bool { return f.Optional }); at >= 0 {
		return nil, fields[at].Refuse(errOptional)
	}
	return &mirror{reflect.StructOf(shown), func(dst, src reflect.Value, outward bool) (err error) {
		for i := 0; i < len(fields) && err == nil; i++ {
			if outward {
				value, _ := fields[i].Get(src)
				err = inner[i].copy(dst.Field(i), value, true)
			} else {
				err = inner[i].copy(fields[i].Fill(dst), src.Field(i), false)
			}
		}
		return err
	}}, nil
}

func tagOf(f gotype.Field) reflect.StructTag {
	if embeds(f) {
		return `json:",embed"`
	}
	names := make([]string, len(f.Options))
	for i, option := range f.Options {
		names[i] = option.Name
	}
	return reflect.StructTag("json:" + strconv.Quote(f.Name+","+strings.Join(names, ",")))
}
