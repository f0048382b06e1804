// SPDX-License-Identifier: Apache-2.0

package parquet

// This file lays out structs, which are groups of columns.

import (
	"cmp"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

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
	node := group{Group: parquet.Group{}}
	var parts []part
	for i := range fields {
		f := &fields[i]
		p, err := b.field(t, f)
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
	p := part{node, func(b *batch, cells []cell, offset uintptr) error {
		for i := range parts {
			if err := parts[i].write(b, cells, offset); err != nil {
				return err
			}
		}
		return nil
	}}
	if t.Go != reflect.TypeFor[sql.NullTime]() && t.Go != reflect.TypeFor[sql.Null[time.Time]]() {
		return p, nil
	}
	// The time in a wrapper that is not valid means nothing, and nanoseconds cannot hold it.
	null := unsafe.Pointer(&sql.NullTime{Time: time.Unix(0, 0)})
	return b.deriving(p, func(dst []cell, c cell) []cell {
		c.value = cmp.Or(t.Held(c.value), null)
		return append(dst, c)
	}), nil
}

// field returns a part that takes the struct t.
func (b *builder) field(t *gotype.Type, f *gotype.Field) (part, error) {
	inner, err := b.part(f.Type, place{options: f.Options, field: f})
	if err != nil {
		return inner, err
	}
	own := f.Offset
	if f.Optional {
		inner = b.behindPointer(t, f, inner)
		own = 0
	}
	return part{inner.node, func(b *batch, cells []cell, offset uintptr) error {
		if err := inner.write(b, cells, offset+own); err != nil {
			return f.Refuse(err)
		}
		return nil
	}}, nil
}

// behindPointer is for a field of an embedded pointer, which is null if that is nil. The result takes the struct t.
func (b *builder) behindPointer(t *gotype.Type, f *gotype.Field, inner part) part {
	if !inner.node.Optional() {
		inner = b.optional(inner, func(p unsafe.Pointer) unsafe.Pointer { return p })
	}
	return b.deriving(inner, func(dst []cell, c cell) []cell {
		value, found := f.Get(t.At(c.value))
		c.value = nil
		if found {
			c.value = gotype.Address(value)
		}
		return append(dst, c)
	})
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
