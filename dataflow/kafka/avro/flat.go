// SPDX-License-Identifier: Apache-2.0

package avro

// This file decodes flat records, whose fields are primitive or nullable, faster than the general decoder. It decides no doubtful
// case: it leaves all other schemas and types to that, and gives up on a record that is invalid or unusual.

import (
	"encoding/binary"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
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
func flatRecordOf(t *gotype.Type, schema *node) (record flatRecord) {
	fields, err := fieldsOf(t)
	if t.Kind != gotype.Struct || schema.kind != kindRecord || schema.meaning != plain || err != nil {
		return nil
	}
	own := map[string]reflect.StructField{}
	for _, f := range fields {
		if len(f.Index) > 1 || slices.ContainsFunc(f.Options, func(o gotype.Option) bool { return o.Name != "omitzero" }) {
			return nil
		}
		own[f.Name] = t.Go.Field(f.Index[0])
	}
	for _, f := range schema.fields {
		field, ok := flatFieldOf(f.of, own[f.name])
		if !ok {
			return nil
		}
		record = append(record, field)
	}
	return record
}

// flatFieldOf takes the zero StructField for a field that is skipped.
func flatFieldOf(n *node, target reflect.StructField) (f flatField, ok bool) {
	if null := n.nullBranch(); len(n.branches) == 2 && null >= 0 {
		f = flatField{nullable: true, null: byte(2 * null), present: byte(2 * (1 - null))}
		n = n.branches[1-null]
	}
	t := target.Type
	f.wanted = t != nil
	f.offset = target.Offset
	if f.wanted && f.nullable && t.Kind() == reflect.Pointer && t.Name() == "" {
		t = t.Elem()
		f.allocate = func() unsafe.Pointer { return reflect.New(t).UnsafePointer() }
	}
	for _, match := range []struct {
		avro kind
		unit time.Duration
		own  reflect.Type
		kind primitive
	}{
		{kindString, 0, reflect.TypeFor[string](), text},
		{kindBytes, 0, nil, text},
		{kindInt, 0, reflect.TypeFor[int32](), integer},
		{kindLong, 0, reflect.TypeFor[int64](), long},
		{kindLong, time.Millisecond, reflect.TypeFor[time.Time](), millis},
		{kindLong, time.Microsecond, reflect.TypeFor[time.Time](), micros},
		{kindBoolean, 0, reflect.TypeFor[bool](), boolean},
		{kindFloat, 0, reflect.TypeFor[float32](), float},
		{kindDouble, 0, reflect.TypeFor[float64](), double},
	} {
		// A number without a tag counts the writer's unit.
		if n.kind == match.avro && (!f.wanted || t == match.own && (match.unit == 0 || match.unit == n.unit)) {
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
func withFlatPath[T any](record flatRecord, general schemas.Decode[T]) schemas.Decode[T] {
	if record == nil {
		return general
	}
	return func(data []byte, value *T, m *schemas.Memory) error {
		if record.decode(data, unsafe.Pointer(value), &m.Texts) {
			return nil
		}
		var zero T
		*value = zero
		return general(data, value, m)
	}
}
