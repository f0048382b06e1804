// SPDX-License-Identifier: Apache-2.0

package parquet

// This file chooses the type of a column, and converts the values that fit it.

import (
	"encoding"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/google/uuid"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/deprecated"
	pages "github.com/parquet-go/parquet-go/encoding"
	metadata "github.com/parquet-go/parquet-go/format"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/jsonform"
)

// column is the type of a column, with the conversion of its values.
type column struct {
	node    parquet.Node
	convert func(reflect.Value) (parquet.Value, error)
}

// errMismatch says that an option does not apply to a type.
var errMismatch = errors.New("mismatch")

// typeOption returns the function for an option that chooses the type of a column, or nil.
func (b *builder) typeOption(name string) func(t *gotype.Type, option gotype.Option) (column, error) {
	switch name {
	case "string", "enum", "bytes", "geometry", "geography":
		return textColumn
	case "json":
		return jsonColumn
	case "uuid":
		return uuidColumn
	case "interval":
		return intervalColumn
	case "int", "uint":
		return sizedColumn
	case "decimal":
		return decimalColumn
	case "date":
		return b.dateColumn
	case "time":
		return clockColumn
	case "timestamp":
		return timestampColumn
	}
	return nil
}

func (b *builder) hasTypeOption(at place) bool {
	return slices.ContainsFunc(at.options, func(o gotype.Option) bool { return b.typeOption(o.Name) != nil })
}

func (b *builder) leaf(t *gotype.Type, at place) (p part, err error) {
	defer func() {
		if cause := recover(); cause != nil { // That is how the library refuses an argument or an encoding.
			err = fmt.Errorf("its options do not fit the type %v: %v", t.Go, cause)
		}
	}()
	c, err := b.columnOf(t, at)
	for _, option := range at.options {
		if err == nil && b.typeOption(option.Name) == nil {
			c.node, err = withStorage(c.node, option.Name)
		}
	}
	if err != nil {
		return p, err
	}
	index := b.columns
	b.columns++
	fill := fillerOf(t, c.node.Type())
	return part{c.node, func(b *batch, cells []cell, offset uintptr) (err error) {
		values := b.room(len(cells))
		filled := fill != nil && fill(values, cells, offset)
		for i := 0; i < len(cells) && !filled && err == nil; i++ {
			if cells[i].value != nil {
				values[i], err = c.convert(t.At(unsafe.Add(cells[i].value, offset)))
			}
		}
		if err == nil {
			b.pass(index, values, cells)
		}
		return err
	}}, nil
}

func (b *builder) columnOf(t *gotype.Type, at place) (column, error) {
	given := slices.DeleteFunc(slices.Clone(at.options), func(o gotype.Option) bool { return b.typeOption(o.Name) == nil })
	switch {
	case len(given) > 1:
		return column{}, fmt.Errorf("the options %s and %s both choose its type; remove one", given[0].Name, given[1].Name)
	case len(given) == 0 && at.field.Bound: // Spark refuses nanoseconds.
		return timestampColumn(t, gotype.Option{Argument: "microsecond"})
	case len(given) == 0:
		return plainColumn(t)
	}
	c, err := b.typeOption(given[0].Name)(t, given[0])
	if errors.Is(err, errMismatch) {
		err = fmt.Errorf("the option %s does not apply to the type %v; remove it, or change the type", given[0].Name, t.Go)
	}
	return c, err
}

// withStorage applies an option that chooses a compression or an encoding.
func withStorage(node parquet.Node, option string) (parquet.Node, error) {
	codecs := map[string]compress.Codec{
		"snappy": fastSnappy{&parquet.Snappy}, "gzip": &parquet.Gzip, "brotli": &parquet.Brotli, "lz4": &parquet.Lz4Raw, "zstd": &parquet.Zstd,
		"uncompressed": &parquet.Uncompressed,
	}
	encodings := map[string]pages.Encoding{
		"plain": &parquet.Plain, "dict": &parquet.RLEDictionary, "split": &parquet.ByteStreamSplit, "delta": &parquet.DeltaBinaryPacked,
	}
	switch node.Type().Kind() {
	case parquet.ByteArray, parquet.FixedLenByteArray:
		encodings["delta"] = &parquet.DeltaByteArray
	case parquet.Boolean, parquet.Float, parquet.Double:
		// Readers know no dictionary of booleans. For one of floats with a NaN, the library states bounds by which queries skip other rows.
		encodings["dict"] = &parquet.Plain
	default:
	}
	switch {
	case codecs[option] != nil:
		return parquet.Compressed(node, codecs[option]), nil
	case encodings[option] != nil:
		return parquet.Encoded(node, encodings[option]), nil
	}
	return nil, fmt.Errorf("its tag has the option %q, which is unknown or needs another type", option)
}

// plainColumn returns the column of a type whose tag chooses none.
func plainColumn(t *gotype.Type) (column, error) {
	switch {
	case t.Go == reflect.TypeFor[deprecated.Int96]():
		return column{parquet.Leaf(parquet.Int96Type), func(v reflect.Value) (parquet.Value, error) {
			return parquet.Int96Value(*gotype.Pointer[deprecated.Int96](v)), nil
		}}, nil
	case t.Kind == gotype.Bool:
		return column{parquet.Leaf(parquet.BooleanType), func(v reflect.Value) (parquet.Value, error) { return parquet.BooleanValue(v.Bool()), nil }}, nil
	case t.Kind == gotype.Int || t.Kind == gotype.Duration:
		return integerColumn(parquet.Int(t.Go.Bits()), true, t.Go.Bits()), nil
	case t.Kind == gotype.Uint:
		return integerColumn(parquet.Uint(t.Go.Bits()), false, t.Go.Bits()), nil
	case t.Go.Kind() == reflect.Float32:
		return column{parquet.Leaf(parquet.FloatType), func(v reflect.Value) (parquet.Value, error) { return parquet.FloatValue(float32(v.Float())), nil }}, nil
	case t.Kind == gotype.Float:
		return column{parquet.Leaf(parquet.DoubleType), func(v reflect.Value) (parquet.Value, error) { return parquet.DoubleValue(v.Float()), nil }}, nil
	case t.Kind == gotype.Time:
		return timestampColumn(t, gotype.Option{Argument: "nanosecond"})
	case t.Kind == gotype.Bytes && t.Go.Name() == "UUID" && (t.Go == reflect.TypeFor[uuid.UUID]() || t.Go.PkgPath() == "uuid"):
		return uuidColumn(t, gotype.Option{})
	case t.Kind == gotype.Bytes && t.Go.Kind() == reflect.Array && t.Go.Len() > 0:
		return column{parquet.Leaf(parquet.FixedLenByteArrayType(t.Go.Len())), fixedValue}, nil
	case t.Kind == gotype.Bytes:
		return textColumn(t, gotype.Option{Name: "bytes"})
	case t.Kind == gotype.Decimal:
		return column{}, errors.New("a big.Rat needs the option decimal(SCALE:PRECISION)")
	case t.Kind == gotype.String || t.Writes.Text:
		return textColumn(t, gotype.Option{Name: "string"})
	case t.Kind == gotype.Any:
		return column{}, errors.New("an interface has no column type; use a concrete type, or the option json")
	case t.Go.Kind() == reflect.Struct && t.Kind != gotype.Unsupported:
		return column{}, errors.New("a struct is a group of columns, and the options of its tag are for one; move them to its fields")
	}
	return column{}, fmt.Errorf("%v has no column type; the tag `parquet:\"-\"` leaves it out", t.Go)
}

// bytesOf returns the memory of a string, a slice or an array, which must not be changed.
func bytesOf(v reflect.Value) []byte {
	if v.Kind() == reflect.String {
		return unsafe.Slice(unsafe.StringData(v.String()), v.Len())
	}
	if v.Kind() == reflect.Array {
		v = gotype.Addressable(v)
	}
	return v.Bytes()
}

func fixedValue(v reflect.Value) (parquet.Value, error) {
	return parquet.FixedLenByteArrayValue(bytesOf(v)), nil
}

func textColumn(t *gotype.Type, option gotype.Option) (column, error) {
	isText := option.Name == "string" || option.Name == "enum"
	isBytes := t.Kind == gotype.String || t.Kind == gotype.Bytes && (t.Go.Kind() == reflect.Slice || !isText)
	if !isBytes && (!isText || !t.Writes.Text || t.Lender() != "") {
		return column{}, errMismatch
	}
	node, err := textNode(option)
	return column{node, func(v reflect.Value) (_ parquet.Value, err error) {
		var data []byte
		if isBytes {
			data = bytesOf(v)
		} else {
			marshaler, _ := reflect.TypeAssert[encoding.TextMarshaler](gotype.Addressable(v).Addr())
			data, err = marshaler.MarshalText()
		}
		if isText && err == nil {
			err = gotype.CheckText(unsafe.String(unsafe.SliceData(data), len(data)))
		}
		return parquet.ByteArrayValue(data), err
	}}, err
}

func textNode(option gotype.Option) (parquet.Node, error) {
	switch option.Name {
	case "string":
		return parquet.String(), nil
	case "enum":
		return parquet.Enum(), nil
	case "geometry":
		return parquet.Geometry(option.Argument), nil
	case "geography":
		var algorithm metadata.EdgeInterpolationAlgorithm
		at := strings.LastIndexByte(option.Argument, ':')
		if at < 0 {
			return parquet.Geography(option.Argument, algorithm), nil
		}
		err := algorithm.FromString(option.Argument[at+1:])
		return parquet.Geography(option.Argument[:at], algorithm), err
	}
	return parquet.Leaf(parquet.ByteArrayType), nil
}

// jsonColumn takes a string or bytes for JSON already, and encodes any other value.
func jsonColumn(t *gotype.Type, _ gotype.Option) (column, error) {
	if t.Kind != gotype.String && (t.Kind != gotype.Bytes || t.Go.Kind() == reflect.Array) {
		form := jsonform.Of(t)
		return column{parquet.JSON(), func(v reflect.Value) (parquet.Value, error) {
			data, err := form.Marshal(v)
			return parquet.ByteArrayValue(data), err
		}}, form.WriteErr
	}
	return column{parquet.JSON(), func(v reflect.Value) (parquet.Value, error) {
		data := bytesOf(v)
		if len(data) == 0 {
			data = []byte("null")
		}
		if !json.Valid(data) {
			return parquet.Value{}, fmt.Errorf("%.100q is not JSON; remove the option json to store any text", data)
		}
		return parquet.ByteArrayValue(data), gotype.CheckText(string(data))
	}}, nil
}

func uuidColumn(t *gotype.Type, _ gotype.Option) (column, error) {
	switch {
	case t.Kind == gotype.Bytes && t.Go.Kind() == reflect.Array && t.Go.Len() == len(uuid.UUID{}):
		return column{parquet.UUID(), fixedValue}, nil
	case t.Kind != gotype.String:
		return column{}, errMismatch
	}
	return column{parquet.UUID(), func(v reflect.Value) (parquet.Value, error) {
		id, err := uuid.Parse(v.String())
		if err != nil {
			return parquet.Value{}, fmt.Errorf("%.100q is not a UUID; the option optional stores an empty string as null", v.String())
		}
		return parquet.FixedLenByteArrayValue(id[:]), nil
	}}, nil
}

func intervalColumn(t *gotype.Type, _ gotype.Option) (column, error) {
	const size = 12
	switch {
	case t.Kind == gotype.Bytes && t.Go.Kind() == reflect.Array && t.Go.Len() == size:
		return column{parquet.IntervalNode(), fixedValue}, nil
	case t.Go != reflect.TypeFor[parquet.Interval]():
		return column{}, errMismatch
	}
	return column{parquet.IntervalNode(), func(v reflect.Value) (parquet.Value, error) {
		data, err := binary.Append(nil, binary.LittleEndian, gotype.Pointer[parquet.Interval](v))
		return parquet.FixedLenByteArrayValue(data), err
	}}, nil
}
