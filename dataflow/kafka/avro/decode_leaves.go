// SPDX-License-Identifier: Apache-2.0

package avro

// This file decodes the values that have no parts. A time or a decimal is read in the unit that its writer states.

import (
	"cmp"
	"encoding"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

func readLeaf(r reading) (read, error) {
	// n is the writer's schema. The reader's says what its values mean only if the writer's does not.
	n := *r.writer
	if n.meaning == plain && !r.reader.kind.in(kindFloat, kindDouble) && (n.kind == r.reader.kind || r.reader.unit != 0) {
		n.logical = r.reader.logical
	}
	t := r.into
	if err := checkUnit(&n, t, r.unit); err != nil {
		return nil, err
	}
	switch {
	case n.unit != 0 && r.reader.unit != 0 && n.isTime() != r.reader.isTime():
		return nil, fmt.Errorf("the writer's %v cannot be resolved to the reader's %v", r.writer, r.reader)
	case t.Kind == gotype.Any && t.Go.NumMethod() == 0:
		if natural := naturalType(&n, r.reader); natural != nil {
			r.into = gotype.Of(natural)
			inner, err := compileReader(r.writer, r.reader, r.into)
			return through(natural, inner), err
		}
	case !fits(&n, t, t.Reads.Text):
		return nil, mismatch(&n, t)
	default:
		if decode := commonReader(&n, r); decode != nil {
			return decode, nil
		}
		decode, err := rareReader(&n, r)
		return readValue(t, decode), err
	}
	decode, err := libraryReader(&n)
	return readValue(t, decode), err
}

// commonReader returns nil unless the type is the natural one for the writer's schema n.
func commonReader(n *node, r reading) read {
	t := r.into
	sameUnit := n.unit == 0 || cmp.Or(r.unit, r.reader.logical, n.logical).label == n.label
	switch k := t.Go.Kind(); {
	case n.kind == kindBoolean:
		return readBoolean
	case n.kind == kindString && n.meaning == plain && t.Go == reflect.TypeFor[string]():
		return readString
	case n.kind == kindBytes && n.meaning == plain && t.Go == reflect.TypeFor[[]byte]():
		return readBytes
	case n.kind == kindLong && t.Kind == gotype.Int && t.Go.Size() == 8 && sameUnit:
		return func(in *input, p unsafe.Pointer) (err error) {
			*(*int64)(p), err = in.long()
			return err
		}
	case n.kind == kindInt && k == reflect.Int32 && sameUnit:
		return func(in *input, p unsafe.Pointer) error {
			i, err := in.integer(kindInt)
			*(*int32)(p) = int32(i)
			return err
		}
	case n.kind == kindDouble && k == reflect.Float64:
		return func(in *input, p unsafe.Pointer) (err error) {
			*(*float64)(p), err = in.number(kindDouble)
			return err
		}
	case n.kind == kindLong && t.Kind == gotype.Time:
		return func(in *input, p unsafe.Pointer) error {
			ticks, err := in.long()
			*(*time.Time)(p) = gotype.FromTicks(ticks, n.unit)
			return err
		}
	}
	return nil
}

func readString(in *input, p unsafe.Pointer) error {
	text, err := in.text()
	*(*string)(p) = in.texts.CopyOf(text)
	return err
}

func readBytes(in *input, p unsafe.Pointer) error {
	data, err := in.text()
	*(*[]byte)(p) = slices.Clone(data)
	return err
}

func rareReader(n *node, r reading) (valueReader, error) {
	switch t := r.into; {
	case n.kind == kindEnum:
		return readEnum(r), nil
	case n.unit != 0:
		return readTicks(n, r)
	case (n.meaning == decimal || n.meaning == variableDecimal) && takesDecimal(t):
		return readDecimal(n, t), nil
	case n.meaning == decimal && r.reader.meaning == decimal && n.scale != r.reader.scale:
		return nil, fmt.Errorf("the writer's decimal has the scale %d, and the reader's has %d; read it into a *big.Rat", n.scale, r.reader.scale)
	case t.Kind == gotype.Float && (n.kind.in(kindFloat, kindDouble) || r.reader.kind.in(kindFloat, kindDouble)):
		return func(in *input, v reflect.Value) error {
			x, err := in.number(n.kind)
			return cmp.Or(err, setFloat(v, x))
		}, nil
	case isInteger(t) && n.kind.in(kindInt, kindLong):
		return func(in *input, v reflect.Value) error {
			i, err := in.integer(n.kind)
			return cmp.Or(err, setInteger(v, i))
		}, nil
	}
	return libraryReader(n)
}

func libraryReader(n *node) (valueReader, error) {
	schema, err := forLibrary(n)
	return func(in *input, v reflect.Value) (err error) {
		in.data, err = schema.Decode(in.data, v.Addr().Interface())
		return err
	}, err
}

// naturalType returns the type of a value in an interface, or nil if the library decides. Kafka Connect's types stay numbers and bytes there.
func naturalType(n, reader *node) reflect.Type {
	switch {
	case n.meaning == other:
		return nil
	case reader.standard && reader.isTime():
		return reflect.TypeFor[time.Time]()
	case reader.standard && reader.meaning == span:
		return reflect.TypeFor[time.Duration]()
	case reader.standard && reader.meaning == decimal:
		return reflect.TypeFor[*big.Rat]()
	}
	return reflect.TypeOf(map[kind]any{
		kindBoolean: false, kindInt: int32(0), kindLong: int64(0), kindFloat: float32(0), kindDouble: float64(0),
		kindString: "", kindEnum: "", kindBytes: []byte{}, kindFixed: []byte{},
	}[reader.kind])
}

func readBoolean(in *input, p unsafe.Pointer) error {
	data, err := in.take(1)
	if err != nil || data[0] > 1 {
		return errShort
	}
	*(*bool)(p) = data[0] == 1
	return nil
}

func setInteger(v reflect.Value, n int64) error {
	switch {
	case v.CanInt() && !v.OverflowInt(n):
		v.SetInt(n)
	case v.CanUint() && n >= 0 && !v.OverflowUint(uint64(n)):
		v.SetUint(uint64(n))
	default:
		return fmt.Errorf("%d does not fit %v", n, v.Type())
	}
	return nil
}

// setFloat rounds to the precision of the type, but not to infinity.
func setFloat(v reflect.Value, x float64) error {
	v.SetFloat(x)
	if math.IsInf(v.Float(), 0) && !math.IsInf(x, 0) {
		return fmt.Errorf("%v does not fit %v", x, v.Type())
	}
	return nil
}

// setText fills a string, or a type that has a method for texts.
func setText(t *gotype.Type, v reflect.Value, text string) error {
	if !t.Reads.Text {
		v.SetString(text)
		return nil
	}
	target, _ := reflect.TypeAssert[encoding.TextUnmarshaler](v.Addr())
	return target.UnmarshalText([]byte(text))
}

// readEnum fills an integer with the index of the symbol in the reader's schema.
func readEnum(r reading) valueReader {
	indexes := map[string]int{}
	for i, symbol := range slices.Backward(r.reader.symbols) {
		indexes[symbol] = i
	}
	return func(in *input, v reflect.Value) error {
		written, err := in.index(len(r.writer.symbols))
		if err != nil {
			return err
		}
		index, found := indexes[r.writer.symbols[written]]
		if !found {
			index, found = indexes[r.reader.fallback]
		}
		switch {
		case !found:
			return fmt.Errorf("the reader's %v has neither the symbol %s nor a default", r.reader, r.writer.symbols[written])
		case isInteger(r.into) && !r.into.Reads.Text:
			return setInteger(v, int64(index))
		}
		return setText(r.into, v, r.reader.symbols[index])
	}
}

// readTicks reads a time or a duration.
func readTicks(n *node, r reading) (valueReader, error) {
	set, err := ticksSetter(n, r)
	if n.kind == kindDouble && r.into.Kind == gotype.Float {
		return func(in *input, v reflect.Value) error {
			x, err := in.number(n.kind)
			return cmp.Or(err, setFloat(v, x))
		}, nil
	}
	return func(in *input, v reflect.Value) error {
		ticks, err := in.ticks(n.kind)
		if err != nil {
			return err
		}
		return set(v, ticks)
	}, err
}

func (in *input) ticks(k kind) (int64, error) {
	if k != kindDouble {
		return in.integer(k)
	}
	x, err := in.number(k)
	if err == nil && (math.IsNaN(x) || math.Abs(x) >= math.MaxInt64) {
		err = fmt.Errorf("%v is no duration", x)
	}
	return int64(math.Round(x)), err
}

func ticksSetter(n *node, r reading) (func(v reflect.Value, ticks int64) error, error) {
	t := r.into
	switch {
	case t.Kind == gotype.Time:
		return func(v reflect.Value, ticks int64) error {
			*gotype.Pointer[time.Time](v) = gotype.FromTicks(ticks, n.unit)
			return nil
		}, nil
	case t.Kind == gotype.Duration:
		return func(v reflect.Value, ticks int64) error {
			nanoseconds, err := gotype.Convert(ticks, n.unit, time.Nanosecond)
			v.SetInt(nanoseconds)
			return err
		}, nil
	case t.Kind == gotype.String && t.Go.Name() != "Number":
		layout := time.RFC3339Nano
		if n.unit == gotype.Day {
			layout = time.DateOnly
		}
		return func(v reflect.Value, ticks int64) error {
			return setText(t, v, gotype.FromTicks(ticks, n.unit).Format(layout))
		}, nil
	}
	// A number counts the unit that its tag or the reader's schema states.
	wanted := cmp.Or(r.unit, r.reader.logical, n.logical)
	if wanted.unit == 0 || wanted.isTime() != n.isTime() {
		return nil, fmt.Errorf("the %v cannot be read as %s", n, wanted.label)
	}
	long, err := forLibrary(&node{kind: kindLong})
	return func(v reflect.Value, ticks int64) error {
		ticks, err := gotype.Convert(ticks, n.unit, wanted.unit)
		switch {
		case err != nil:
			return fmt.Errorf("%w; read it into a time.Time or a time.Duration", err)
		case isInteger(t):
			return setInteger(v, ticks)
		}
		_, err = long.Decode(binary.AppendVarint(nil, ticks), v.Addr().Interface())
		return err
	}, err
}

func readDecimal(n *node, t *gotype.Type) valueReader {
	return func(in *input, v reflect.Value) error {
		scale := int64(n.scale)
		var err error
		if n.meaning == variableDecimal {
			scale, err = in.integer(kindInt)
		}
		digits, digitsErr := in.bytes(n)
		if err := cmp.Or(err, digitsErr); err != nil {
			return err
		}
		if max(scale, -scale) > maxScale || len(digits) > maxScale/2 {
			return fmt.Errorf("a decimal with %d bytes and the scale %d is too large", len(digits), scale)
		}
		return setDecimal(t, v, gotype.Scaled(gotype.FromTwosComplement(digits), int(scale)), max(int(scale), 0))
	}
}

func setDecimal(t *gotype.Type, v reflect.Value, r *big.Rat, scale int) error {
	switch {
	case t.Kind == gotype.Decimal:
		gotype.Pointer[big.Rat](v).Set(r)
	case t.Kind == gotype.BigInt && r.IsInt():
		gotype.Pointer[big.Int](v).Set(r.Num())
	case t.Kind == gotype.String || t.Reads.Text && t.Kind != gotype.BigInt:
		return setText(t, v, r.FloatString(scale))
	case t.Kind == gotype.Float:
		x, _ := r.Float64()
		if math.IsInf(x, 0) {
			return fmt.Errorf("%.50s... does not fit %v", r.FloatString(0), t.Go)
		}
		return setFloat(v, x)
	case r.IsInt() && r.Num().IsInt64():
		return setInteger(v, r.Num().Int64())
	default:
		return fmt.Errorf("%.50s does not fit %v; read it into a *big.Rat", r.FloatString(scale), t.Go)
	}
	return nil
}
