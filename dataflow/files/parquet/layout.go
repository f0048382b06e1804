// SPDX-License-Identifier: Apache-2.0

package parquet

// This file derives the schema of a file from a type, and divides its values among the columns. The library could do both, but it trusts that
// a value fits its tag, and stores whatever is in memory if it does not.

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// layout is the form of a type in a file.
type layout struct {
	schema *parquet.Schema
	root   part
}

// part is the form of a value, which has the columns from first up to end.
type part struct {
	node       parquet.Node
	first, end int
	write      func(b batch, v reflect.Value, at levels) error
}

// levels says where a value is, in the terms of Parquet's specification. lists is the number of lists and maps around it.
type levels struct{ repetition, definition, lists int }

// batch has the values of each column.
type batch [][]parquet.Value

func (b batch) add(column int, value parquet.Value, at levels) {
	b[column] = append(b[column], value.Level(at.repetition, at.definition, column))
}

// skip notes in each column of a part that it is missing.
func (b batch) skip(p *part, at levels) {
	for column := p.first; column < p.end; column++ {
		b.add(column, parquet.NullValue(), at)
	}
}

// place says where a type occurs.
type place struct {
	options gotype.Options
	// field is the nearest one, whose tags also have the options of elements, keys and values.
	field *gotype.Field
	// inList says that a list of this field has taken the tag parquet-element.
	inList bool
}

func (at place) without(names ...string) place {
	at.options = slices.DeleteFunc(slices.Clone(at.options), func(o gotype.Option) bool { return slices.Contains(names, o.Name) })
	return at
}

// inner returns the place that a tag such as parquet-element describes.
func (at place) inner(tag string) place {
	_, at.options = gotype.ParseTag(at.field.Tag.Get(tag))
	return at
}

// builder counts the columns so far. open has the types that enclose the current one.
type builder struct {
	columns   int
	open      map[*gotype.Type]bool
	calendars gotype.Calendars
}

var errNoColumns = errors.New("it has no fields, and a group needs a column; the tag `parquet:\"-\"` leaves it out")

func layoutOf(t *gotype.Type, calendars ...*gotype.Calendar) (l *layout, err error) {
	if t.Kind != gotype.Struct {
		return nil, fmt.Errorf("the rows of a Parquet file must be structs, and not %v", t.Go)
	}
	b := builder{open: map[*gotype.Type]bool{t: true}, calendars: calendars}
	root, err := b.group(t)
	if err != nil {
		return nil, fmt.Errorf("%v cannot be written as Parquet: %w", t.Go, err)
	}
	return &layout{schema: parquet.NewSchema(t.Go.Name(), root.node), root: root}, nil
}

// part returns the form of a field, an element, a key or a value.
func (b *builder) part(t *gotype.Type, at place) (p part, err error) {
	if b.open[t] && !at.options.Has("json") && !at.options.Has("variant") {
		return p, fmt.Errorf("%v contains itself; give the field the option json", t.Go)
	}
	if !b.open[t] {
		b.open[t] = true
		defer delete(b.open, t)
	}
	id, hasID := at.options.Get("id")
	at = at.without("id")
	if p, err = b.nullable(t, at); err != nil || !hasID {
		return p, err
	}
	number, err := strconv.Atoi(id)
	if err != nil {
		return p, fmt.Errorf("the option id needs a number: %w", err)
	}
	p.node = parquet.FieldID(p.node, number)
	return p, nil
}

// nullable decides whether a value may be null.
func (b *builder) nullable(t *gotype.Type, at place) (part, error) {
	tagged := at.options.Has("optional")
	at = at.without("optional")
	whole := at.options.Has("json") || at.options.Has("variant")
	switch {
	case t.Kind == gotype.Nullable && whole && !tagged:
	case t.Kind == gotype.Nullable && (!t.Wrapper || b.hasTypeOption(at)):
		inner, err := b.part(t.Elem, at)
		if err == nil && inner.node.Optional() {
			err = fmt.Errorf("%v has two kinds of null, and a column has one; use %v", t.Go, t.Elem.Go)
		}
		return optional(inner, t.Get), err
	case tagged && (t.Kind != gotype.List || whole || at.options.Has("list")):
		inner, err := b.required(t, at)
		return optional(inner, func(v reflect.Value) (reflect.Value, bool) { return v, !isZero(t, v) }), err
	}
	return b.required(t, at)
}

func optional(inner part, get func(reflect.Value) (reflect.Value, bool)) part {
	p := inner
	if inner.node != nil {
		p.node = parquet.Optional(inner.node)
	}
	p.write = func(b batch, v reflect.Value, at levels) error {
		value, valid := get(v)
		if !valid {
			b.skip(&inner, at)
			return nil
		}
		at.definition++
		return inner.write(b, value, at)
	}
	return p
}

func (b *builder) required(t *gotype.Type, at place) (part, error) {
	name, _ := gotype.ParseTag(at.field.Tag.Get("parquet"))
	switch {
	case t.Kind == gotype.Map && at.field.Type == t && strings.Contains(name, "json") && !at.options.Has("json"):
		// The library has taken this part of a name for the option, and existing files have such columns.
		at.options = append(slices.Clone(at.options), gotype.Option{Name: "json"})
	case at.options.Has("variant"):
		return b.variant(t, at)
	case at.options.Has("json"):
	case t.Go == reflect.TypeFor[deprecated.Int96]():
	case t.Kind == gotype.List || t.Kind == gotype.Bytes && at.options.Has("list"):
		return b.list(t, at)
	case t.Kind == gotype.Map:
		return b.entries(t, at)
	case t.Go.Kind() == reflect.Struct && isGroup(t) && len(at.options) == 0:
		return b.group(t)
	}
	return b.leaf(t, at)
}

// isGroup reports whether a struct is written as its fields. Others are times, numbers, or texts that only their methods know.
func isGroup(t *gotype.Type) bool {
	hides := slices.ContainsFunc(t.Fields(gotype.Rules{Tags: []string{"parquet"}, Hidden: true}), func(f gotype.Field) bool { return f.Hidden })
	return t.Wrapper || t.Kind == gotype.Struct && (!t.Writes.Text || !hides)
}

func (b *builder) list(t *gotype.Type, at place) (part, error) {
	of := t.Elem
	if of == nil {
		of = gotype.Of(t.Go.Elem())
	}
	// The options that are left, such as a unit, are for the elements.
	element := at.without("list")
	if !at.inList {
		element.options = append(element.options, at.inner("parquet-element").options...)
	}
	if of.Plain().Kind == gotype.List {
		element.options = append(element.options, gotype.Option{Name: "list"})
	}
	element.inList = true
	inner, err := b.part(of, element)
	if err != nil {
		return inner, err
	}
	p := inner
	p.node = parquet.List(inner.node)
	p.write = func(b batch, v reflect.Value, at levels) error {
		if v.Len() == 0 {
			b.skip(&inner, at)
		}
		at = at.enter()
		for i := range v.Len() {
			if err := inner.write(b, v.Index(i), at); err != nil {
				return err
			}
			at.repetition = at.lists
		}
		return nil
	}
	return p, nil
}

// enter returns the levels of the first element of a list or a map.
func (at levels) enter() levels {
	at.definition++
	at.lists++
	return at
}

func (b *builder) entries(t *gotype.Type, at place) (part, error) {
	if len(at.options) > 0 {
		return part{}, fmt.Errorf("a map cannot have the option %s; put it into the tag parquet-key or parquet-value", at.options[0].Name)
	}
	key, err := b.part(t.Key, at.inner("parquet-key"))
	if err != nil {
		return key, err
	}
	if key.node.Optional() {
		return key, errors.New("the key of a map cannot be null; use neither a pointer nor the option optional")
	}
	value, err := b.part(t.Elem, at.inner("parquet-value"))
	if err != nil {
		return value, err
	}
	p := part{node: parquet.Map(key.node, value.node), first: key.first, end: value.end}
	p.write = func(b batch, v reflect.Value, at levels) error {
		if v.Len() == 0 {
			b.skip(&p, at)
		}
		at = at.enter()
		for entry := v.MapRange(); entry.Next(); at.repetition = at.lists {
			if err := errors.Join(key.write(b, entry.Key(), at), value.write(b, entry.Value(), at)); err != nil {
				return err
			}
		}
		return nil
	}
	return p, nil
}

// fieldsOf returns the fields of a group. An embedded struct adds its fields even if its tag has a name.
func fieldsOf(t *gotype.Type) ([]gotype.Field, error) {
	inline := func(f gotype.Field) bool { return f.Embedded && (f.Type.Wrapper || isGroup(f.Type.Plain())) }
	fields := t.Fields(gotype.Rules{Tags: []string{"parquet"}, Inline: inline, Hidden: true})
	for i, f := range fields {
		if f.Hidden && !f.InKey {
			return nil, fmt.Errorf("the field %s is not exported; the tag `parquet:\"-\"` leaves it out", f.GoName)
		}
		_, options := gotype.ParseTag(f.Tag.Get("protobuf"))
		if name, _ := options.Get("name"); !f.Named {
			fields[i].Name = cmp.Or(name, f.Name)
		}
	}
	return fields, gotype.Unique(fields)
}

func (b *builder) group(t *gotype.Type) (part, error) {
	fields, err := fieldsOf(t)
	if err != nil {
		return part{}, err
	}
	first := b.columns
	node := group{Group: parquet.Group{}}
	var parts []part
	for i := range fields {
		f := &fields[i]
		p, err := b.field(f)
		switch {
		case errors.Is(err, errNoColumns) && f.Type.Go.Size() == 0: // It has no value, like the key of an aggregate over all records.
		case err != nil:
			return p, f.Refuse(err)
		default:
			node.Group[f.Name] = p.node
			node.order = append(node.order, f.Name)
			parts = append(parts, p)
		}
	}
	if len(parts) == 0 {
		return part{}, errNoColumns
	}
	return part{node: node, first: first, end: b.columns, write: func(b batch, v reflect.Value, at levels) error {
		if t.Wrapper {
			v = withoutZeroTime(t, v)
		}
		for i := range parts {
			if err := parts[i].write(b, v, at); err != nil {
				return err
			}
		}
		return nil
	}}, nil
}

// field returns a part that takes the struct.
func (b *builder) field(f *gotype.Field) (part, error) {
	inner, err := b.part(f.Type, place{options: f.Options, field: f})
	if err != nil {
		return inner, err
	}
	if f.Optional && !inner.node.Optional() {
		inner = optional(inner, func(v reflect.Value) (reflect.Value, bool) { return v, true })
	}
	p := inner
	p.write = func(b batch, v reflect.Value, at levels) error {
		value, found := f.Get(v)
		if !found {
			b.skip(&inner, at)
		} else if err := inner.write(b, value, at); err != nil {
			return f.Refuse(err)
		}
		return nil
	}
	return p, nil
}

// group keeps the order of its fields, which the library's would sort.
type group struct {
	parquet.Group
	order []string
}

func (g group) Fields() []parquet.Field {
	fields := g.Group.Fields()
	slices.SortFunc(fields, func(a, b parquet.Field) int {
		return cmp.Compare(slices.Index(g.order, a.Name()), slices.Index(g.order, b.Name()))
	})
	return fields
}
