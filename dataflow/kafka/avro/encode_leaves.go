// SPDX-License-Identifier: Apache-2.0

package avro

// This file encodes the values that have no parts. A time or a duration is rounded to the unit of its schema, and a float to its precision.
// Any other value is exact, or an error.

import (
	"cmp"
	"encoding"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"time"
	"unsafe"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

func (c writers) leaf(w writing) (write, error) {
	t := w.from
	if !fits(w.schema, t, hasText(t)) || t.Kind == gotype.Struct && t.Lender() != "" {
		return nil, mismatch(w.schema, t)
	}
	if err := checkUnit(w.schema, t, w.unit); err != nil {
		return nil, err
	}
	if encode := commonWriter(w); encode != nil {
		return encode, nil
	}
	encode, err := c.rareLeaf(w)
	return writeValue(t, encode), err
}

// commonWriter returns nil unless the type is the natural one for its schema.
func commonWriter(w writing) write {
	n := w.schema
	t := w.from
	sameUnit := n.unit == 0 || w.unit.unit == 0 || w.unit.label == n.label
	switch k := t.Go.Kind(); {
	case n.kind == kindBoolean:
		return writeBoolean
	case n.kind == kindString && k == reflect.String && !hasText(t):
		return writeString
	case n.kind == kindBytes && n.meaning == plain && t.Kind == gotype.Bytes && k == reflect.Slice:
		return func(dst []byte, p unsafe.Pointer, _ int) ([]byte, error) {
			return appendLength(dst, *(*[]byte)(p)), nil
		}
	case n.kind == kindLong && t.Kind == gotype.Int && t.Go.Size() == 8 && sameUnit:
		return writeInteger[int64]
	case n.kind.in(kindInt, kindLong) && k == reflect.Int32 && sameUnit:
		return writeInteger[int32]
	case n.kind == kindDouble && k == reflect.Float64:
		return func(dst []byte, p unsafe.Pointer, _ int) ([]byte, error) {
			return binary.LittleEndian.AppendUint64(dst, *(*uint64)(p)), nil
		}
	case n.kind == kindFloat && k == reflect.Float32:
		return func(dst []byte, p unsafe.Pointer, _ int) ([]byte, error) {
			return binary.LittleEndian.AppendUint32(dst, *(*uint32)(p)), nil
		}
	case n.meaning == instant && t.Kind == gotype.Time:
		return func(dst []byte, p unsafe.Pointer, _ int) ([]byte, error) {
			ticks, err := gotype.Ticks(*(*time.Time)(p), n.unit)
			return binary.AppendVarint(dst, ticks), err
		}
	}
	return nil
}

func writeInteger[N int32 | int64](dst []byte, p unsafe.Pointer, _ int) ([]byte, error) {
	return binary.AppendVarint(dst, int64(*(*N)(p))), nil
}

func writeString(dst []byte, p unsafe.Pointer, _ int) ([]byte, error) {
	text := *(*string)(p)
	return appendLength(dst, text), gotype.CheckText(text)
}

func (c writers) rareLeaf(w writing) (valueWriter, error) {
	n := w.schema
	switch t := w.from; {
	case n.kind == kindEnum:
		return writeEnum(n, t), nil
	case n.unit != 0 && t.Kind != gotype.Float && t.Go != reflect.TypeFor[json.Number]():
		return c.ticks(w)
	case (n.meaning == decimal || n.meaning == variableDecimal) && takesDecimal(t):
		return func(dst []byte, v reflect.Value, _ int) ([]byte, error) {
			r, err := decimalIn(t, v)
			if err != nil {
				return nil, err
			}
			return appendDecimal(dst, n, r)
		}, nil
	case n.kind == kindString && (n.meaning == plain || t.Kind == gotype.String) && (t.Kind != gotype.Bytes || t.Go.Kind() == reflect.Slice || hasText(t)):
		return func(dst []byte, v reflect.Value, _ int) ([]byte, error) {
			text, err := textIn(t, v)
			return appendLength(dst, text), cmp.Or(err, gotype.CheckText(text))
		}, nil
	case isInteger(t):
		return func(dst []byte, v reflect.Value, _ int) ([]byte, error) {
			i, err := integerIn(v)
			if err != nil {
				return nil, err
			}
			return appendInteger(dst, n.kind, i)
		}, nil
	case t.Kind == gotype.Float && n.kind.in(kindFloat, kindDouble):
		return func(dst []byte, v reflect.Value, _ int) ([]byte, error) {
			if x := v.Float(); n.kind == kindFloat && math.IsInf(float64(float32(x)), 0) && !math.IsInf(x, 0) {
				return nil, fmt.Errorf("%v does not fit a float; use a double", x)
			}
			return appendFloat(dst, n.kind, v.Float()), nil
		}, nil
	}
	schema, err := forLibrary(n)
	return func(dst []byte, v reflect.Value, _ int) ([]byte, error) {
		return schema.AppendEncode(dst, v.Addr().Interface())
	}, err
}

func writeBoolean(dst []byte, p unsafe.Pointer, _ int) ([]byte, error) {
	if *(*bool)(p) {
		return append(dst, 1), nil
	}
	return append(dst, 0), nil
}

// textIn returns the text of a string, of bytes, or of a type that has a method for it.
func textIn(t *gotype.Type, v reflect.Value) (string, error) {
	switch {
	case t.Writes.Append && !t.Writes.Text:
		appender, _ := reflect.TypeAssert[encoding.TextAppender](v.Addr())
		text, err := appender.AppendText(nil)
		return string(text), err
	case t.Writes.Text:
		marshaler, _ := reflect.TypeAssert[encoding.TextMarshaler](v.Addr())
		text, err := marshaler.MarshalText()
		return string(text), err
	case t.Kind == gotype.Bytes:
		return string(v.Bytes()), nil
	case t.Kind == gotype.String:
		return v.String(), nil
	}
	return "", fmt.Errorf("%v has no text; give it the method MarshalText", t.Go)
}

func integerIn(v reflect.Value) (int64, error) {
	if v.CanInt() {
		return v.Int(), nil
	}
	if v.Uint() > math.MaxInt64 {
		return 0, fmt.Errorf("%d does not fit a long; write it as a string or a decimal", v.Uint())
	}
	return int64(v.Uint()), nil
}

func appendInteger(dst []byte, k kind, n int64) ([]byte, error) {
	if k == kindLong || k == kindInt && n == int64(int32(n)) {
		return binary.AppendVarint(dst, n), nil
	}
	x := float64(n)
	if k == kindFloat {
		x = float64(float32(n))
	}
	if !k.in(kindFloat, kindDouble) || x >= math.MaxInt64 || int64(x) != n {
		return nil, fmt.Errorf("%d does not fit the type %s; use a long", n, k)
	}
	return appendFloat(dst, k, x), nil
}

func writeEnum(n *node, t *gotype.Type) valueWriter {
	return func(dst []byte, v reflect.Value, _ int) (_ []byte, err error) {
		var index int64
		if isInteger(t) && !hasText(t) {
			index, err = integerIn(v)
		} else {
			var symbol string
			symbol, err = textIn(t, v)
			index = int64(slices.Index(n.symbols, symbol))
		}
		if err == nil && (index < 0 || index >= int64(len(n.symbols))) {
			err = fmt.Errorf("%v is no symbol of the %v", v, n)
		}
		return binary.AppendVarint(dst, index), err
	}
}

func (c writers) ticks(w writing) (valueWriter, error) {
	n := w.schema
	// An integer counts the unit that its tag states.
	own := cmp.Or(w.unit, n.logical)
	if own.isTime() != n.isTime() && w.from.Kind != gotype.Time {
		return nil, fmt.Errorf("its tag has %s, which cannot be written as the %v", own.label, n)
	}
	return func(dst []byte, v reflect.Value, _ int) (_ []byte, err error) {
		var ticks int64
		switch w.from.Kind {
		case gotype.Time:
			ticks, err = c.ticksOf(*gotype.Pointer[time.Time](v), n.logical)
		case gotype.String:
			ticks, err = ticksOfText(v.String(), n.logical)
		case gotype.Duration:
			ticks = v.Int() / int64(n.unit)
		default:
			if ticks, err = integerIn(v); err == nil {
				ticks, err = gotype.Convert(ticks, own.unit, n.unit)
			}
		}
		if err != nil {
			return nil, err
		}
		return appendInteger(dst, n.kind, ticks)
	}, nil
}

func ticksOfText(text string, l logical) (int64, error) {
	layout := time.RFC3339Nano
	if len(text) == len(time.DateOnly) && l.unit == gotype.Day {
		layout = time.DateOnly
	}
	t, err := time.Parse(layout, text)
	if err != nil {
		return 0, err
	}
	return writers{}.ticksOf(t, l) // A text has its date, whichever windows lie before it.
}

func (c writers) ticksOf(t time.Time, l logical) (int64, error) {
	if l.unit == gotype.Day {
		days, err := c.calendars.Days(t)
		return int64(days), err
	}
	if l.meaning != instant {
		_, offset := t.Zone()
		t = t.UTC().Add(time.Duration(offset) * time.Second)
	}
	if l.meaning == span {
		return int64(t.Sub(t.Truncate(gotype.Day)) / l.unit), nil
	}
	return gotype.Ticks(t, l.unit)
}

// decimalIn returns the number in a value. A float is the shortest decimal that gives it, so 19.99 is exact.
func decimalIn(t *gotype.Type, v reflect.Value) (_ *big.Rat, err error) {
	var text string
	switch {
	case t.Kind == gotype.Decimal:
		return gotype.Pointer[big.Rat](v), nil
	case hasText(t) || t.Kind == gotype.String || t.Kind == gotype.Struct:
		text, err = textIn(t, v)
	case t.Kind == gotype.Float:
		text = strconv.FormatFloat(v.Float(), 'e', -1, t.Go.Bits())
	case v.CanInt():
		return new(big.Rat).SetInt64(v.Int()), nil
	default:
		return new(big.Rat).SetUint64(v.Uint()), nil
	}
	if err != nil {
		return nil, err
	}
	// ParseFloat refuses fractions, and the exponents that would take minutes to expand.
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		if r, ok := new(big.Rat).SetString(text); ok {
			return r, nil
		}
	}
	return nil, fmt.Errorf("%.100q is not a decimal number", text)
}

func appendDecimal(dst []byte, n *node, r *big.Rat) ([]byte, error) {
	scale := n.scale
	if n.meaning == variableDecimal {
		scale, _ = r.FloatPrec()
		dst = binary.AppendVarint(dst, int64(scale))
	}
	if scale < 0 {
		r = new(big.Rat).Mul(r, gotype.Scaled(big.NewInt(1), -scale))
	}
	digits, err := gotype.Unscaled(r, max(scale, 0))
	if err == nil && n.precision > 0 {
		err = gotype.CheckPrecision(digits, n.precision)
	}
	if err != nil {
		return nil, err
	}
	return appendBytes(dst, n, gotype.TwosComplement(digits, n.size))
}
