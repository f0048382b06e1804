// SPDX-License-Identifier: Apache-2.0

package gotype

// This file reaches values by their addresses, for the connectors to which package reflect would cost more than the rest of their work.
// Each address must be that of a value of the type.

import (
	"reflect"
	"unsafe"
)

// At returns the addressable value at p.
func (t *Type) At(p unsafe.Pointer) reflect.Value { return reflect.NewAt(t.Go, p).Elem() }

// Address returns that of v, or that of a copy if it has none.
func Address(v reflect.Value) unsafe.Pointer { return unsafe.Pointer(Addressable(v).UnsafeAddr()) }

// Held returns the address of the value of the Nullable at p, or nil if it is null.
func (t *Type) Held(p unsafe.Pointer) unsafe.Pointer {
	switch {
	case !t.Wrapper:
		return *(*unsafe.Pointer)(p)
	case *(*bool)(unsafe.Add(p, t.members[1].Offset)):
		return p
	}
	return nil
}

// Hold makes the Nullable at p valid, and returns the address of its value.
func (t *Type) Hold(p unsafe.Pointer) unsafe.Pointer {
	if t.Wrapper {
		*(*bool)(unsafe.Add(p, t.members[1].Offset)) = true
		return p
	}
	held := reflect.New(t.Elem.Go).UnsafePointer()
	*(*unsafe.Pointer)(p) = held
	return held
}

// Slice has the layout of a slice of any type.
type Slice struct {
	First    unsafe.Pointer
	Len, Cap int
}

// Run has the elements of a slice or an array.
type Run struct {
	First  unsafe.Pointer
	Stride uintptr
	Len    int
}

// At returns the address of a value.
func (r Run) At(i int) unsafe.Pointer { return unsafe.Add(r.First, uintptr(i)*r.Stride) }

// Elements returns the function that gives the elements of a slice or an array of the type t.
func Elements(t reflect.Type) func(p unsafe.Pointer) Run {
	stride := t.Elem().Size()
	if t.Kind() == reflect.Array {
		length := t.Len()
		return func(p unsafe.Pointer) Run { return Run{p, stride, length} }
	}
	return func(p unsafe.Pointer) Run { return Run{(*Slice)(p).First, stride, (*Slice)(p).Len} }
}

// Entries calls visit with the addresses of copies of each key and value of the Map at p, until it returns an error.
func (t *Type) Entries(p unsafe.Pointer, visit func(key, value unsafe.Pointer) error) error {
	v := t.At(p)
	if v.Len() == 0 {
		return nil
	}
	key := reflect.New(t.Key.Go).Elem()
	value := reflect.New(t.Elem.Go).Elem()
	for entry := v.MapRange(); entry.Next(); {
		key.SetIterKey(entry)
		value.SetIterValue(entry)
		if err := visit(Address(key), Address(value)); err != nil {
			return err
		}
	}
	return nil
}
