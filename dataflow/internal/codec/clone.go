// SPDX-License-Identifier: Apache-2.0

package codec

// This file copies a result that cannot be encoded, so that it shares nothing with a state.

import (
	"reflect"
	"time"
	"unsafe"
)

// cloner copies slices, maps and the contents of interfaces. It follows a pointer only if that is the whole value or could point into the
// state, because any other may lead to an error or a connection, whose identity matters.
type cloner struct {
	owned census
	// copies ends cycles, and keeps what is shared within one value.
	copies map[original]reflect.Value
}

type original struct {
	reference
	length int
}

func (c *cloner) detach(v reflect.Value) {
	c.replace(v, true)
	clear(c.copies)
}

// replace makes an addressable value refer to copies.
func (c *cloner) replace(v reflect.Value, whole bool) {
	t := v.Type()
	switch kind := t.Kind(); {
	case kind <= reflect.Complex128, t == reflect.TypeFor[time.Time]():
	case kind == reflect.Struct:
		for i := range t.NumField() {
			field := v.Field(i)
			c.replace(reflect.NewAt(field.Type(), unsafe.Pointer(field.UnsafeAddr())).Elem(), false)
		}
	case kind == reflect.Array:
		c.replaceElements(v)
	case kind == reflect.Interface && !v.IsNil():
		v.Set(c.copyOf(v.Elem()))
	case kind == reflect.Slice, kind == reflect.Map, kind == reflect.Pointer && (whole || c.owned[t.Elem()] > 0):
		if !v.IsNil() {
			v.Set(c.target(v))
		}
	}
}

func (c *cloner) replaceElements(v reflect.Value) {
	if kind := v.Type().Elem().Kind(); kind > reflect.Complex128 && kind != reflect.String {
		for i := range v.Len() {
			c.replace(v.Index(i), false)
		}
	}
}

func (c *cloner) copyOf(v reflect.Value) reflect.Value {
	clone := reflect.New(v.Type()).Elem()
	clone.Set(v)
	c.replace(clone, false)
	return clone
}

// target returns a slice, a map or a pointer that refers to a copy of what v refers to.
func (c *cloner) target(v reflect.Value) reflect.Value {
	t := v.Type()
	key := original{reference: reference{t, v.UnsafePointer()}}
	if t.Kind() == reflect.Slice {
		key.length = v.Len()
	}
	if clone, ok := c.copies[key]; ok {
		return clone
	}
	switch t.Kind() {
	case reflect.Slice:
		c.copies[key] = reflect.MakeSlice(t, v.Len(), v.Len())
		reflect.Copy(c.copies[key], v)
		c.replaceElements(c.copies[key])
	case reflect.Map:
		c.copies[key] = reflect.MakeMapWithSize(t, v.Len())
		for i := v.MapRange(); i.Next(); {
			c.copies[key].SetMapIndex(i.Key(), c.copyOf(i.Value()))
		}
	default:
		c.copies[key] = reflect.New(t.Elem())
		c.copies[key].Elem().Set(v.Elem())
		c.replace(c.copies[key].Elem(), false)
	}
	return c.copies[key]
}
