// SPDX-License-Identifier: Apache-2.0

package conformtest

// This file generates values, and turns them into trees.

import (
	"bytes"
	"encoding"
	"fmt"
	"math"
	"math/big"
	"net/netip"
	"reflect"
	"strings"
	"time"

	"github.com/google/uuid"
)

// fieldOf also gives access to a field that is not exported.
func fieldOf(v reflect.Value, f Field) reflect.Value {
	field := addressable(v).FieldByIndex(f.Index)
	return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
}

func addressable(v reflect.Value) reflect.Value {
	if v.CanAddr() {
		return v
	}
	held := reflect.New(v.Type()).Elem()
	held.Set(v)
	return held
}

// fill sets a zero value. Each of its parts is at an edge with the given probability.
func (g *generator) fill(s *Shape, v reflect.Value, edges float64) {
	edge := g.Float64() < edges
	count := 2
	if edge {
		count = pick(g, -1, 0, 1, 3)
	}
	switch {
	case s.Kind == Struct:
		for _, f := range s.Fields {
			g.fill(f.Shape, fieldOf(v, f), edges)
		}
	case s.Kind < Nullable && edge:
		v.Set(reflect.ValueOf(g.edge(s)).Convert(s.Type))
	case s.Kind < Nullable:
		v.Set(reflect.ValueOf(g.ordinary(s)).Convert(s.Type))
	case s.Kind == Nullable && count <= 0, count < 0 && s.Type.Kind() != reflect.Array:
	case s.IsWrapper():
		v.Field(1).SetBool(true)
		g.fill(s.Elem, v.Field(0), edges)
	case s.Kind == Nullable:
		v.Set(reflect.New(s.Elem.Type))
		g.fill(s.Elem, v.Elem(), edges)
	case s.Kind == List:
		if s.Type.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(s.Type, count, count))
		}
		for i := range v.Len() {
			g.fill(s.Elem, v.Index(i), edges)
		}
	default:
		v.Set(reflect.MakeMap(s.Type))
		for i := range count {
			key := reflect.ValueOf([]string{"a", "", "é\"😀"}[i])
			if s.Type.Key().Kind() != reflect.String {
				key = reflect.ValueOf([]int32{1, 0, math.MinInt32}[i])
			}
			value := reflect.New(s.Elem.Type).Elem()
			g.fill(s.Elem, value, edges)
			v.SetMapIndex(key.Convert(s.Type.Key()), value)
		}
	}
}

func (g *generator) bytes(count int) []byte {
	data := make([]byte, count)
	for i := range data {
		data[i] = byte(g.Uint32())
	}
	return data
}

func (g *generator) ordinary(s *Shape) any {
	switch s.Kind {
	case Bool:
		return true
	case Int, Uint:
		return 1 + g.IntN(99)
	case Float:
		return float64(1+g.IntN(999)) / 4
	case String:
		if s.Option.Texts != nil {
			return s.Option.Texts[0]
		}
		return pick(g, "tea", "café au lait")
	case Bytes:
		return []byte(pick(g, "abc", "xyz"))
	case UUID:
		return g.bytes(len(uuid.UUID{}))
	case Text:
		return netip.AddrFrom4([4]byte(g.bytes(4)))
	case Time:
		return time.UnixMilli(1_774_825_200_000 + g.Int64N(1e9)).UTC()
	case Duration:
		return time.Duration(1+g.IntN(3600)) * time.Second
	case Decimal:
		return *big.NewRat(1+g.Int64N(9999), 100)
	default:
		return *big.NewInt(1 + g.Int64N(99))
	}
}

func (g *generator) edge(s *Shape) any {
	huge := new(big.Int).Lsh(big.NewInt(pick[int64](g, 1, -1)), pick[uint](g, 31, 63, 64, 120))
	if (s.Kind == Int || s.Kind == Uint) && s.Option.Limits != nil && g.IntN(3) > 0 {
		return pick(g, s.Option.Limits...)
	}
	switch s.Kind {
	case Bool:
		return false
	case Int:
		most := int64(math.MaxInt64) >> (64 - s.Type.Bits())
		return pick(g, 0, -1, most, -most-1, 127, 128, 9999, 10000, 1<<31, 1<<53+1, 86_399_999, 86_400_000, g.Int64()>>g.IntN(64))
	case Uint:
		return pick(g, 0, 255, 256, 1<<31, math.MaxUint32, 1<<63, math.MaxUint64, g.Uint64()>>g.IntN(64))
	case Float:
		return pick(g, 0, math.Copysign(0, -1), 0.1, 19.99, -1e21, 1e-7, math.MaxFloat32, math.MaxFloat64, math.SmallestNonzeroFloat64, math.NaN(), math.Inf(-1))
	case String:
		if s.Option.Texts != nil {
			return pick(g, s.Option.Texts...)
		}
		return pick(g, "", " a ", "null", `\N`, "a,b;\"c\"\t'd'", "two\nlines", "\\u0041\\", "<&>\u2028", "😀\ufffd", "\x00", "café"[:4], "007", strings.Repeat("long", 300))
	case Bytes:
		if s.Type.Kind() == reflect.Array {
			return pick(g, []byte{0, 0, 0}, []byte{0xff, '\\', '\n'})
		}
		return pick(g, nil, []byte{}, []byte{0}, []byte(`\x00`), g.bytes(70))
	case UUID:
		return pick(g, uuid.Nil, uuid.Max)
	case Text:
		return pick(g, netip.Addr{}, netip.IPv6Loopback())
	case Time:
		return g.edgeTime(s)
	case Duration:
		return pick(g, 0, 1, -1500*time.Microsecond, Day-1, Day, 30*Day, math.MaxInt64, math.MinInt64)
	case Decimal:
		return *pick(g, new(big.Rat), big.NewRat(-1, 100), big.NewRat(1, 3), big.NewRat(1, 8), big.NewRat(-128, 100), big.NewRat(128, 100), new(big.Rat).SetInt(huge))
	default:
		return *pick(g, new(big.Int), big.NewInt(-129), huge)
	}
}

func (g *generator) edgeTime(s *Shape) time.Time {
	t := pick(g,
		time.Time{}, time.Unix(0, 0), time.Unix(0, -1), time.Unix(1_774_825_200, 123_456_789), time.Unix(0, math.MaxInt64-2), time.Unix(0, math.MaxInt64).Add(1),
		time.Date(1582, 10, 10, 0, 0, 0, 0, time.UTC), time.Date(1899, 12, 31, 23, 59, 59, 999_999_000, time.UTC), time.Date(9999, 12, 30, 23, 59, 59, 0, time.UTC),
	).UTC()
	if s.bound {
		return t.Truncate(time.Millisecond)
	}
	if t.IsZero() {
		return t
	}
	return t.In(pick(g, time.UTC, time.FixedZone("", 13*3600), time.FixedZone("", -(9*3600+1800))))
}

// model returns a value as a tree. A list or a map that is nil is empty.
func (s *Shape) model(v reflect.Value) any {
	switch s.Kind {
	case Nullable:
		if s.IsWrapper() && v.Field(1).Bool() {
			return s.Elem.model(v.Field(0))
		}
		if s.IsWrapper() || v.IsNil() {
			return nil
		}
		return s.Elem.model(v.Elem())
	case List:
		list := make([]any, v.Len())
		for i := range list {
			list[i] = s.Elem.model(v.Index(i))
		}
		return list
	case Map:
		entries := map[string]any{}
		for key, value := range v.Seq2() {
			entries[fmt.Sprint(key)] = s.Elem.model(value)
		}
		return entries
	case Struct:
		fields := map[string]any{}
		for _, f := range s.Fields {
			fields[f.Name] = f.Shape.model(fieldOf(v, f))
		}
		return fields
	default:
		return s.leafModel(addressable(v))
	}
}

func (s *Shape) leafModel(v reflect.Value) any {
	switch s.Kind {
	case Int:
		return new(big.Rat).SetInt64(v.Int())
	case Uint:
		return new(big.Rat).SetUint64(v.Uint())
	case Float:
		return v.Float()
	case String:
		return v.String()
	case Bytes:
		return bytes.Clone(v.Bytes())
	case Decimal:
		return v.Addr().Interface()
	case BigInt:
		n, _ := reflect.TypeAssert[*big.Int](v.Addr())
		return new(big.Rat).SetInt(n)
	case UUID, Text:
		marshaler, _ := reflect.TypeAssert[encoding.TextMarshaler](v)
		text, _ := marshaler.MarshalText() // Neither type can fail.
		return string(text)
	default:
		return v.Interface()
	}
}
