// SPDX-License-Identifier: Apache-2.0

package avro

// This file decodes flat records, whose fields are primitive or nullable, faster than the library. It decides no doubtful
// case: it leaves all other schemas and types to the library, and gives up on a record that is invalid or unusual.

import (
	"cmp"
	"encoding/binary"
	"reflect"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow/internal/slab"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

type primitive uint8

const (
	text primitive = iota + 1
	integer
	long
	millis
	micros
	boolean
	float
	double
)

// flatField says how to read a field of the schema.
type flatField struct {
	kind primitive
	// A nullable field begins with the byte null or present.
	nullable      bool
	null, present byte
	// wanted says that the struct has the field, at offset. allocate is not nil if that is a pointer.
	wanted   bool
	offset   uintptr
	allocate func() unsafe.Pointer
}

type flatRecord []flatField

// flatRecordOf returns nil unless each field of the schema is flat, and t has it with the obvious type or not at all.
func flatRecordOf(t reflect.Type, schema *avro.SchemaNode) (record flatRecord) {
	if t.Kind() != reflect.Struct || schema.Type != "record" {
		return nil
	}
	own := map[string]reflect.StructField{}
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("avro"), ",")
		name = cmp.Or(name, f.Name)
		if _, taken := own[name]; taken || f.Anonymous || options != "" && options != "omitzero" {
			return nil
		}
		if f.IsExported() && name != "-" {
			own[name] = f
		}
	}
	for _, f := range schema.Fields {
		field, ok := flatFieldOf(&f.Type, own[f.Name])
		if !ok || len(f.Aliases) > 0 {
			return nil
		}
		record = append(record, field)
	}
	return record
}

// flatFieldOf takes the zero StructField for a field that is skipped.
func flatFieldOf(node *avro.SchemaNode, target reflect.StructField) (f flatField, ok bool) {
	if null := slices.IndexFunc(node.Branches, func(n avro.SchemaNode) bool { return n.Type == "null" }); len(node.Branches) == 2 && null >= 0 {
		f.nullable, f.null, f.present, node = true, byte(2*null), byte(2*(1-null)), &node.Branches[1-null]
	}
	t := target.Type
	if f.wanted, f.offset = t != nil, target.Offset; f.wanted && f.nullable && t.Kind() == reflect.Pointer && t.Name() == "" {
		t = t.Elem()
		f.allocate = func() unsafe.Pointer { return reflect.New(t).UnsafePointer() }
	}
	for _, match := range []struct {
		avro, logical string
		own           reflect.Type
		kind          primitive
	}{
		{"string", "", reflect.TypeFor[string](), text},
		{"bytes", "", nil, text},
		{"int", "", reflect.TypeFor[int32](), integer},
		{"long", "", reflect.TypeFor[int64](), long},
		{"long", "timestamp-millis", reflect.TypeFor[time.Time](), millis},
		{"long", "timestamp-micros", reflect.TypeFor[time.Time](), micros},
		{"boolean", "", reflect.TypeFor[bool](), boolean},
		{"float", "", reflect.TypeFor[float32](), float},
		{"double", "", reflect.TypeFor[float64](), double},
	} {
		if node.Type == match.avro && (!f.wanted || node.LogicalType == match.logical && t == match.own) {
			f.kind = match.kind
			return f, true
		}
	}
	return f, false
}

// decode fills a struct that is zero, and reports whether data was exactly one record.
func (r flatRecord) decode(data []byte, into unsafe.Pointer, texts *slab.Strings) bool {
	for i := range r {
		f := &r[i]
		if f.nullable {
			if len(data) == 0 || data[0] != f.null && data[0] != f.present {
				return false
			}
			isNull := data[0] == f.null
			if data = data[1:]; isNull {
				continue
			}
		}
		var p unsafe.Pointer
		if f.wanted {
			if p = unsafe.Add(into, f.offset); f.allocate != nil {
				target := f.allocate()
				*(*unsafe.Pointer)(p), p = target, target
			}
		}
		// Most fields are short strings.
		if f.kind == text && len(data) > 0 && data[0]&0x81 == 0 && int(data[0]>>1) < len(data) {
			end := 1 + int(data[0]>>1)
			if p != nil {
				*(*string)(p) = texts.CopyOf(data[1:end])
			}
			data = data[end:]
		} else if size := f.kind.read(data, p, texts); size > 0 {
			data = data[size:]
		} else {
			return false
		}
	}
	return len(data) == 0
}

// read stores a value at p, unless that is nil. It returns the value's size, or 0 to give up.
func (kind primitive) read(data []byte, p unsafe.Pointer, texts *slab.Strings) (size int) {
	switch {
	case kind == boolean && len(data) >= 1 && data[0] <= 1:
		return store(p, data[0] == 1, 1)
	case kind == float && len(data) >= 4:
		return store(p, binary.LittleEndian.Uint32(data), 4)
	case kind == double && len(data) >= 8:
		return store(p, binary.LittleEndian.Uint64(data), 8)
	}
	switch n, size := binary.Varint(data); {
	case size <= 0:
	case kind == long:
		return store(p, n, size)
	case kind == integer && size <= 5 && n == int64(int32(n)):
		return store(p, int32(n), size)
	case kind == millis:
		return store(p, time.UnixMilli(n).UTC(), size)
	case kind == micros:
		return store(p, time.UnixMicro(n).UTC(), size)
	case kind == text && n >= 0 && n <= int64(len(data)-size):
		if p != nil {
			*(*string)(p) = texts.CopyOf(data[size : size+int(n)])
		}
		return size + int(n)
	}
	return 0
}

func store[V any](p unsafe.Pointer, value V, size int) int {
	if p != nil {
		*(*V)(p) = value
	}
	return size
}

// withFlatPath returns a decoder that calls general only for what it cannot decode itself.
func withFlatPath[T any](schema *avro.SchemaNode, general schemas.Decode[T]) schemas.Decode[T] {
	record := flatRecordOf(reflect.TypeFor[T](), schema)
	if record == nil {
		return general
	}
	return func(data []byte, value *T, texts *slab.Strings) error {
		if record.decode(data, unsafe.Pointer(value), texts) {
			return nil
		}
		var zero T
		*value = zero
		return general(data, value, texts)
	}
}
