// SPDX-License-Identifier: Apache-2.0

package gotype

// This file classifies types.

import (
	"database/sql/driver"
	"encoding"
	"encoding/json"
	"math/big"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unsafe"
)

// Kind says what the values of a type mean.
type Kind uint8

// The kinds of types.
const (
	// Unsupported is a function, a channel, a complex number or an unsafe pointer, or a type such as "type Day time.Time", which has
	// lost the methods that give its fields a meaning. A connector can carry it only by methods of its own.
	Unsupported Kind = iota
	Bool
	Int
	Uint
	Float
	String
	// Bytes is a slice or an array of bytes.
	Bytes
	Time
	Duration
	// Decimal is big.Rat, and BigInt is big.Int.
	Decimal
	BigInt
	// Nullable is a pointer, or a wrapper such as sql.NullString or sql.Null[T].
	Nullable
	// List is any other slice or array.
	List
	Map
	Struct
	// Any is an interface.
	Any
)

// dataflowPath is the package of Result and Window, which imports this one.
const dataflowPath = "github.com/gust-stream/gust/dataflow"

// Type is the description of a Go type at one place in a record. It is immutable. That of a recursive type refers to itself.
type Type struct {
	Go   reflect.Type
	Kind Kind
	// Elem is the value of a Nullable or a Map, or the element of a List. Key is the key of a Map.
	Elem, Key *Type
	// Wrapper says that a Nullable is a struct. It has Fields too, for the formats that have always written it as a record.
	Wrapper bool
	// InKey says that the type occurs within the key of a Result. All fields there tell one key from another, so the unexported ones are part
	// of the value. Elsewhere they are left out, because they may hold anything, such as a password.
	InKey bool
	// Opaque says that a Struct has a value, but no exported field.
	Opaque bool
	// Writes and Reads have the methods with which the type, or a pointer to it, converts itself. A pointer type has none.
	Writes, Reads Methods

	members []member
}

// Methods says which interfaces for conversions a type implements.
type Methods struct {
	// JSON stands for the interfaces of package encoding/json, Text for those of package encoding, and SQL for driver.Valuer or sql.Scanner.
	JSON, Text, SQL bool
	// Append stands for encoding.TextAppender, which package encoding/json does not call.
	Append bool
}

// member is a field as the struct declares it.
type member struct {
	reflect.StructField
	of *Type
}

// For returns the description of T.
func For[T any]() *Type { return Of(reflect.TypeFor[T]()) }

// Of returns the description of the type of a record.
func Of(t reflect.Type) *Type {
	cached, _ := described.Load(t)
	if known, ok := cached.(*Type); ok {
		return known
	}
	own := describer{}.describe(t, false)
	described.Store(t, own)
	return own
}

// described has the results of Of, which connectors call for each value in an interface.
var described sync.Map //nolint:gochecknoglobals // Like the types that it describes, it never changes.

type occurrence struct {
	of    reflect.Type
	inKey bool
}

// describer holds the descriptions so far.
type describer map[occurrence]*Type

func (d describer) describe(of reflect.Type, inKey bool) *Type {
	if t := d[occurrence{of, inKey}]; t != nil {
		return t
	}
	t := &Type{Go: of, Kind: kindOf(of), InKey: inKey}
	t.Writes, t.Reads = methodsOf(of)
	d[occurrence{of, inKey}] = t
	switch {
	case t.Kind == Map:
		t.Key = d.describe(of.Key(), inKey)
		t.Elem = d.describe(of.Elem(), inKey)
	case t.Kind == List, of.Kind() == reflect.Pointer:
		t.Elem = d.describe(of.Elem(), inKey)
	case t.Kind == Struct:
		d.describeMembers(t, inKey)
	case t.Kind == Nullable:
		d.describeMembers(t, inKey)
		t.Wrapper = true
		t.Elem = t.members[0].of
	}
	return t
}

func (d describer) describeMembers(t *Type, inKey bool) {
	isResult := t.Is("Result")
	t.Opaque = t.Go.Size() > 0 && !hasExported(t.Go)
	for field := range t.Go.Fields() {
		if field.Name != "_" {
			t.members = append(t.members, member{field, d.describe(field.Type, inKey || isResult && field.Name == "Key")})
		}
	}
}

// isEmbeddedRecord reports whether a field is an embedded struct that is no more than its fields.
func isEmbeddedRecord(field reflect.StructField) bool {
	writes, _ := methodsOf(field.Type)
	return field.Anonymous && kindOf(field.Type) == Struct && writes == Methods{}
}

// hasExported reports whether a struct has an exported field, or embeds one that has.
func hasExported(t reflect.Type) bool {
	for _, field := range reflect.VisibleFields(t) {
		if field.IsExported() && !isEmbeddedRecord(field) {
			return true
		}
	}
	return false
}

func kindOf(t reflect.Type) Kind {
	switch zero := reflect.Zero(t); {
	case t == reflect.TypeFor[time.Time]():
		return Time
	case t == reflect.TypeFor[time.Duration]():
		return Duration
	case t == reflect.TypeFor[big.Rat]():
		return Decimal
	case t == reflect.TypeFor[big.Int]():
		return BigInt
	case t.Kind() == reflect.Struct && slices.ContainsFunc([]any{time.Time{}, big.Rat{}, big.Int{}}, func(v any) bool { return t.ConvertibleTo(reflect.TypeOf(v)) }):
		return Unsupported
	case zero.CanInt():
		return Int
	case zero.CanUint():
		return Uint
	case zero.CanFloat():
		return Float
	case isWrapper(t):
		return Nullable
	}
	switch t.Kind() {
	case reflect.Bool:
		return Bool
	case reflect.String:
		return String
	case reflect.Pointer:
		return Nullable
	case reflect.Slice, reflect.Array:
		if t.Elem().Kind() == reflect.Uint8 {
			return Bytes
		}
		return List
	case reflect.Map:
		return Map
	case reflect.Struct:
		return Struct
	case reflect.Interface:
		return Any
	default:
		return Unsupported
	}
}

func isWrapper(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t.PkgPath() == "database/sql" && strings.HasPrefix(t.Name(), "Null") &&
		t.NumField() == 2 && t.Field(1).Name == "Valid"
}

func methodsOf(t reflect.Type) (writes, reads Methods) {
	p := reflect.PointerTo(t)
	writes = Methods{
		JSON:   p.Implements(reflect.TypeFor[json.Marshaler]()),
		Text:   p.Implements(reflect.TypeFor[encoding.TextMarshaler]()),
		SQL:    p.Implements(reflect.TypeFor[driver.Valuer]()),
		Append: p.Implements(reflect.TypeFor[encoding.TextAppender]()),
	}
	reads = Methods{
		JSON: p.Implements(reflect.TypeFor[json.Unmarshaler]()),
		Text: p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()),
		SQL:  p.Implements(reflect.TypeFor[interface{ Scan(src any) error }]()),
	}
	return writes, reads
}

// Name returns the type's name without its package and its type arguments. It is empty for a type that has none.
func (t *Type) Name() string {
	name, _, _ := strings.Cut(t.Go.Name(), "[")
	return name
}

// Is reports whether t is the type of package dataflow that has the given name, with any type arguments.
func (t *Type) Is(name string) bool { return t.Go.PkgPath() == dataflowPath && t.Name() == name }

// Plain returns the type that remains when all pointers and wrappers are taken off.
func (t *Type) Plain() *Type {
	for t.Kind == Nullable && !t.isEndless() {
		t = t.Elem
	}
	return t
}

// isEndless reports whether t is a pointer that leads only to pointers, as in "type P *P".
func (t *Type) isEndless() bool {
	next := t.Elem
	for range 8 {
		if next.Kind != Nullable {
			return false
		}
		next = next.Elem
	}
	return true
}

// Get returns the value of the type Elem that a Nullable holds, or false if it is null.
func (t *Type) Get(v reflect.Value) (reflect.Value, bool) {
	if t.Wrapper {
		return v.Field(0), v.Field(1).Bool()
	}
	return v.Elem(), !v.IsNil()
}

// Fill makes a Nullable valid, and returns its value of the type Elem to be set.
func (t *Type) Fill(v reflect.Value) reflect.Value {
	if t.Wrapper {
		v.Field(1).SetBool(true)
		return v.Field(0)
	}
	if v.IsNil() {
		v.Set(reflect.New(t.Go.Elem()))
	}
	return v.Elem()
}

// Addressable returns v, or a copy of it if it has no address, as the entries of maps do. [Field.Get] and methods of pointers need one.
func Addressable(v reflect.Value) reflect.Value {
	if v.CanAddr() {
		return v
	}
	held := reflect.New(v.Type()).Elem()
	held.Set(v)
	return held
}

// Pointer returns the address of a value of the type T, or that of a copy if it has none.
func Pointer[T any](v reflect.Value) *T {
	if v.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(unsafe.Pointer(Addressable(v).UnsafeAddr())) // This is several times as fast as Addr.
}
