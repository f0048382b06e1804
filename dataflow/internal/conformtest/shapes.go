// SPDX-License-Identifier: Apache-2.0

package conformtest

// This file generates types.

import (
	"cmp"
	"database/sql"
	"fmt"
	"math/big"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/gust-stream/gust/dataflow"
)

// Kind is what the values of a shape mean.
type Kind uint8

// The kinds. Those before Nullable have no parts.
const (
	Bool Kind = iota
	Int
	Uint
	Float
	String
	Bytes
	UUID
	// Text is a struct that only its methods can write and read.
	Text
	Time
	Duration
	Decimal
	BigInt
	// Nullable is a pointer, or a wrapper of package database/sql.
	Nullable
	List
	Map
	Struct
)

// Shape is a type as the generator has made it.
type Shape struct {
	Kind Kind
	Type reflect.Type
	// Elem is the value of a Nullable or a Map, or the element of a List. The keys of a Map are strings or integers.
	Elem *Shape
	// Fields has those of a Struct, including the ones that it embeds.
	Fields []Field
	// Option is that of the nearest field. Its Unit is set for each time and duration.
	Option Option
	// bound says that a time is a whole number of milliseconds, like those of a window.
	bound bool
}

// Field is a field of a struct.
type Field struct {
	// Name is that in its tag, or else that in Go.
	Name  string
	Index []int
	Shape *Shape
}

// Leaf returns the shape that remains without all pointers, wrappers, lists and maps around it.
func (s *Shape) Leaf() *Shape {
	for s.Elem != nil {
		s = s.Elem
	}
	return s
}

// IsWrapper reports whether a shape is like sql.NullString.
func (s *Shape) IsWrapper() bool { return s.Kind == Nullable && s.Type.Kind() == reflect.Struct }

// IsBound reports whether a shape is the start or the end of a window.
func (s *Shape) IsBound() bool { return s.bound }

type generator struct {
	Connector
	*rand.Rand
	// names counts the fields so far.
	names int
}

func pick[T any](g *generator, list ...T) T { return list[g.IntN(len(list))] }

func shapeOf[T any](kind Kind) *Shape { return &Shape{Kind: kind, Type: reflect.TypeFor[T]()} }

func wrapperOf[W, T any](kind Kind) *Shape {
	return &Shape{Kind: Nullable, Type: reflect.TypeFor[W](), Elem: shapeOf[T](kind)}
}

type (
	label string
	level int16
)

func (g *generator) leaf() *Shape {
	return pick(g,
		shapeOf[bool](Bool), shapeOf[int8](Int), shapeOf[level](Int), shapeOf[int32](Int), shapeOf[int64](Int), shapeOf[int](Int),
		shapeOf[uint16](Uint), shapeOf[uint32](Uint), shapeOf[uint64](Uint), shapeOf[float32](Float), shapeOf[float64](Float),
		shapeOf[string](String), shapeOf[string](String), shapeOf[label](String), shapeOf[[]byte](Bytes), shapeOf[[3]byte](Bytes),
		shapeOf[uuid.UUID](UUID), shapeOf[netip.Addr](Text), shapeOf[time.Time](Time), shapeOf[time.Time](Time), shapeOf[time.Duration](Duration),
		shapeOf[big.Rat](Decimal), shapeOf[big.Int](BigInt),
		wrapperOf[sql.NullString, string](String), wrapperOf[sql.NullInt64, int64](Int), wrapperOf[sql.NullFloat64, float64](Float),
		wrapperOf[sql.NullTime, time.Time](Time), wrapperOf[sql.Null[time.Duration], time.Duration](Duration),
	)
}

// shape returns a type with at most depth levels of parts.
func (g *generator) shape(depth int) *Shape {
	choice := g.IntN(16)
	if depth == 0 || choice < 6 {
		return g.leaf()
	}
	if g.Flat {
		choice = 6
	}
	inner := g.shape(depth - 1)
	switch {
	case choice < 9 && inner.Kind != Nullable:
		return &Shape{Kind: Nullable, Type: reflect.PointerTo(inner.Type), Elem: inner}
	case choice < 9:
		return inner
	case choice < 11:
		return &Shape{Kind: List, Type: pick(g, reflect.SliceOf(inner.Type), reflect.SliceOf(inner.Type), reflect.ArrayOf(2, inner.Type)), Elem: inner}
	case choice < 12:
		key := pick(g, reflect.TypeFor[string](), reflect.TypeFor[string](), reflect.TypeFor[label](), reflect.TypeFor[int32]())
		return &Shape{Kind: Map, Type: reflect.MapOf(key, inner.Type), Elem: inner}
	case choice < 14:
		return g.record(depth-1, nil, g.IntN(4) == 0 && g.Unexported)
	}
	return g.own()
}

// record returns a struct that begins with the given field, if any. If it is opaque, none of its fields is exported.
func (g *generator) record(depth int, first *reflect.StructField, opaque bool) *Shape {
	s := &Shape{Kind: Struct}
	var declared []reflect.StructField
	if first != nil {
		declared = append(declared, *first)
		s.Fields = append(s.Fields, Field{first.Name, []int{0}, shapeOf[int64](Int)})
	}
	for range 1 + g.IntN(3) {
		g.names++
		name := fmt.Sprint("F", g.names)
		if !opaque && depth > 0 && g.IntN(8) == 0 {
			inner := g.record(depth-1, nil, false)
			for _, f := range inner.Fields {
				s.Fields = append(s.Fields, Field{f.Name, slices.Concat([]int{len(declared)}, f.Index), f.Shape})
			}
			declared = append(declared, reflect.StructField{Name: "E" + name[1:], Type: inner.Type, Anonymous: true})
			continue
		}
		shape, option := g.field(depth)
		f := reflect.StructField{Name: name, Type: shape.Type}
		if opaque {
			f.Name = "f" + name[1:]
			f.PkgPath = reflect.TypeFor[label]().PkgPath()
		}
		name = f.Name
		if g.Tag != "" && (option != "" || g.IntN(2) == 0) {
			name = pick(g, name, "named"+name[1:])
			f.Tag = reflect.StructTag(fmt.Sprintf("%s:%q", g.Tag, name+option))
		}
		s.Fields = append(s.Fields, Field{name, []int{len(declared)}, shape})
		declared = append(declared, f)
	}
	s.Type = reflect.StructOf(declared)
	return s
}

// field returns a shape that the connector allows, and the option for its tag with a leading comma.
func (g *generator) field(depth int) (s *Shape, text string) {
	for {
		s = g.shape(depth)
		inner := s
		for inner.Kind == Nullable || inner.Kind == List {
			inner = inner.Elem
		}
		var option Option
		fitting := slices.DeleteFunc(slices.Clone(g.Options), func(o Option) bool { return !slices.Contains(o.For, inner.Kind) || o.OfList && s.Kind != List })
		if len(fitting) > 0 && (g.IntN(3) > 0 || inner.Kind == Decimal) {
			option = pick(g, fitting...)
		}
		if !g.apply(s, option) {
			continue
		}
		if option.Text == "" {
			return s, ""
		}
		return s, "," + option.Text
	}
}

// apply gives a field's shapes their option, and reports whether the connector allows them.
func (g *generator) apply(s *Shape, option Option) bool {
	s.Option = option
	if s.Kind == Time {
		s.Option.Unit = cmp.Or(option.Unit, g.TimeUnit, time.Nanosecond)
	}
	if s.Kind == Duration {
		s.Option.Unit = cmp.Or(option.Unit, g.DurationUnit, time.Nanosecond)
	}
	option.ZeroIsNull = option.ZeroIsNull && s.Kind == Nullable && s.Elem.Kind == Time // A pointer has the method IsZero too.
	return (g.Allows == nil || g.Allows(s)) && (s.Elem == nil || g.apply(s.Elem, option))
}

// visit is a key that hides one of its fields.
type visit struct {
	Shop string
	page int32
}

var _ = visit{page: 0} // Only package reflect sets it.

// own returns one of the project's own types.
func (g *generator) own() *Shape {
	field := func(name string, s *Shape, index ...int) Field {
		g.apply(s, Option{})
		return Field{name, index, s}
	}
	within := func(index int, fields ...Field) []Field {
		for i := range fields {
			fields[i].Index = slices.Concat([]int{index}, fields[i].Index)
		}
		return fields
	}
	window := func() []Field {
		bound := func() *Shape { return &Shape{Kind: Time, Type: reflect.TypeFor[time.Time](), bound: true} }
		return []Field{field("Start", bound(), 0), field("End", bound(), 1)}
	}
	result := func(key, value *Shape) []Field {
		return slices.Concat([]Field{field("Operator", shapeOf[string](String), 0), field("Key", key, 1)}, within(2, window()...), []Field{field("Value", value, 3)})
	}
	with := func(s *Shape, fields ...Field) *Shape {
		s.Fields = fields
		return s
	}
	hidden := with(shapeOf[visit](Struct), field("Shop", shapeOf[string](String), 0), field("page", shapeOf[int32](Int), 1))
	update := append(within(0, result(hidden, shapeOf[float64](Float))...), field("Timing", shapeOf[dataflow.Timing](String), 1), field("Revision", shapeOf[int64](Int), 2))
	return pick(g,
		with(shapeOf[dataflow.Window](Struct), window()...),
		with(shapeOf[dataflow.Result[string, int64]](Struct), result(shapeOf[string](String), shapeOf[int64](Int))...),
		with(shapeOf[dataflow.Result[visit, int64]](Struct), result(hidden, shapeOf[int64](Int))...),
		with(shapeOf[dataflow.Update[visit, float64]](Struct), update...),
	)
}

func (g *generator) newCase(number int) *Case {
	c := &Case{Shape: g.record(3, &reflect.StructField{Name: "Serial", Type: reflect.TypeFor[int64]()}, false)}
	for i := range recordsPerType {
		v := reflect.New(c.Shape.Type).Elem()
		// The records go from ordinary values to none but edge values.
		g.fill(c.Shape, v, float64(i)/(recordsPerType-1))
		v.Field(0).SetInt(int64(770_000_000 + number*recordsPerType + i))
		c.Records = append(c.Records, &Record{Value: v, shape: c.Shape})
	}
	return c
}
