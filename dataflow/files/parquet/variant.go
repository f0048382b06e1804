// SPDX-License-Identifier: Apache-2.0

package parquet

// This file writes the values that have the option variant. The library encodes them, after a check for what it would lose.

import (
	"errors"
	"fmt"
	"reflect"
	"unsafe"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/variant"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// maxVariantDepth ends a value that contains itself.
const maxVariantDepth = 200

// variant returns a group of two columns.
func (b *builder) variant(t *gotype.Type, at place) (part, error) {
	if others := at.without("variant").options; len(others) > 0 {
		return part{}, fmt.Errorf("the option variant cannot be combined with %s", others[0].Name)
	}
	first := b.columns
	b.columns += 2
	return part{parquet.Variant(), func(b *batch, cells []cell, offset uintptr) error {
		both := b.room(2 * len(cells))
		names := both[:len(cells)]
		values := both[len(cells):]
		for i, c := range cells {
			if c.value == nil {
				continue
			}
			v := t.At(unsafe.Add(c.value, offset))
			if err := checkVariant(t, v, 0); err != nil {
				return err
			}
			metadata, value, err := variant.Marshal(v.Interface())
			if err != nil {
				return err
			}
			names[i] = parquet.ByteArrayValue(metadata)
			values[i] = parquet.ByteArrayValue(value)
		}
		b.pass(first, names, cells)
		b.pass(first+1, values, cells)
		return nil
	}}, checkVariant(t, reflect.Zero(t.Go), 0)
}

func checkVariant(t *gotype.Type, v reflect.Value, depth int) (err error) {
	switch {
	case depth > maxVariantDepth:
		return errors.New("it is nested too deeply for a variant")
	case t.Kind == gotype.String:
		return gotype.CheckText(v.String())
	case t.Kind == gotype.Decimal || t.Kind == gotype.BigInt || t.Kind == gotype.Unsupported:
		return fmt.Errorf("a variant cannot hold a %v; use the option json", t.Go)
	case t.Kind == gotype.Any && !v.IsNil():
		return checkVariant(gotype.Of(v.Elem().Type()), v.Elem(), depth+1)
	case t.Go.Kind() == reflect.Pointer && !v.IsNil():
		return checkVariant(t.Elem, v.Elem(), depth+1)
	case t.Kind == gotype.List:
		for i := 0; i < v.Len() && err == nil; i++ {
			err = checkVariant(t.Elem, v.Index(i), depth+1)
		}
	case t.Kind == gotype.Map:
		for entry := v.MapRange(); err == nil && entry.Next(); {
			err = errors.Join(checkVariant(t.Key, entry.Key(), depth+1), checkVariant(t.Elem, entry.Value(), depth+1))
		}
	case t.Kind == gotype.Struct || t.Wrapper:
		return checkVariantFields(t, v, depth)
	}
	return err
}

func checkVariantFields(t *gotype.Type, v reflect.Value, depth int) error {
	for _, f := range t.Fields(gotype.Rules{Tags: []string{"variant", "json"}, Inline: func(gotype.Field) bool { return false }}) {
		if f.Hidden {
			return f.Refuse(errors.New("a variant lacks what is not exported; use the option json"))
		}
		value, _ := f.Get(v)
		if err := checkVariant(f.Type, value, depth+1); err != nil {
			return f.Refuse(err)
		}
	}
	return nil
}
