// SPDX-License-Identifier: Apache-2.0

package avro

// This file has the parts of Avro's binary encoding, and encodes the defaults of fields.

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/gust-stream/gust/dataflow/internal/slab"
)

// maxDepth limits the nesting of records. A value can take no bytes at all, so a record may have only freeParts records and elements, and
// partsPerByte more for each of its bytes.
const (
	maxDepth     = 1000
	freeParts    = 4096
	partsPerByte = 16
)

var (
	errShort   = errors.New("it is shorter than its schema says, or damaged")
	errTooDeep = errors.New("it is nested too deeply, or has too many parts for its size")
)

// input is the rest of a record.
type input struct {
	data  []byte
	texts *slab.Strings
	// depth counts the enclosing records, and parts is the number that may follow.
	depth, parts int
}

func (in *input) begin(data []byte, texts *slab.Strings) {
	*in = input{data: data, texts: texts, parts: freeParts + partsPerByte*len(data)}
}

func (in *input) long() (int64, error) {
	if len(in.data) > 0 && in.data[0] < 0x80 { // Most lengths and branches take one byte.
		n := int64(in.data[0])
		in.data = in.data[1:]
		return n>>1 ^ -(n & 1), nil
	}
	n, size := binary.Varint(in.data)
	if size <= 0 {
		return 0, errShort
	}
	in.data = in.data[size:]
	return n, nil
}

func (in *input) integer(k kind) (int64, error) {
	n, err := in.long()
	if k == kindInt && n != int64(int32(n)) {
		return 0, fmt.Errorf("%d is too large for an int", n)
	}
	return n, err
}

// index reads the number of a branch or a symbol.
func (in *input) index(count int) (int, error) {
	n, err := in.long()
	if err == nil && (n < 0 || n >= int64(count)) {
		return 0, fmt.Errorf("it has the branch or symbol %d, but its schema has only %d", n, count)
	}
	return int(n), err
}

func (in *input) take(size int64) ([]byte, error) {
	if size < 0 || size > int64(len(in.data)) {
		return nil, errShort
	}
	taken := in.data[:size]
	in.data = in.data[size:]
	return taken, nil
}

// bytes reads a string, bytes or a fixed type. The result points into the record.
func (in *input) bytes(n *node) ([]byte, error) {
	if n.kind == kindFixed {
		return in.take(int64(n.size))
	}
	return in.text()
}

// text reads a string or bytes.
func (in *input) text() ([]byte, error) {
	size, err := in.long()
	if err != nil {
		return nil, err
	}
	return in.take(size)
}

// number reads any number as a double.
func (in *input) number(k kind) (float64, error) {
	switch k {
	case kindFloat:
		data, err := in.take(4)
		if err != nil {
			return 0, err
		}
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(data))), nil
	case kindDouble:
		data, err := in.take(8)
		if err != nil {
			return 0, err
		}
		return math.Float64frombits(binary.LittleEndian.Uint64(data)), nil
	default:
		n, err := in.integer(k)
		return float64(n), err
	}
}

// block begins a block of an array or a map, and returns the number of its elements. That is 0 at the end, and with an error.
func (in *input) block() (int, error) {
	count, err := in.long()
	if err == nil && count < 0 { // The size of the block follows.
		count = -count
		_, err = in.long()
	}
	if err != nil || count < 0 || count > int64(in.parts) || count > int64(len(in.data)+freeParts) {
		return 0, errShort
	}
	in.parts -= int(count)
	return int(count), nil
}

// each calls read for each element of an array or a map.
func (in *input) each(read func() error) error {
	for {
		count, err := in.block()
		if count == 0 {
			return err
		}
		for range count {
			if err := read(); err != nil {
				return err
			}
		}
	}
}

// enter begins a record. The caller decrements depth at its end.
func (in *input) enter() error {
	in.depth++
	in.parts--
	if in.depth > maxDepth || in.parts < 0 {
		return errTooDeep
	}
	return nil
}

// skip passes a value.
func (in *input) skip(n *node) (err error) {
	switch n.kind {
	case kindNull:
	case kindBoolean:
		_, err = in.take(1)
	case kindInt, kindLong, kindEnum:
		_, err = in.long()
	case kindFloat, kindDouble:
		_, err = in.number(n.kind)
	case kindBytes, kindString, kindFixed:
		_, err = in.bytes(n)
	case kindArray:
		return in.each(func() error { return in.skip(n.items) })
	case kindMap:
		return in.each(func() error {
			if _, err := in.bytes(n); err != nil {
				return err
			}
			return in.skip(n.items)
		})
	case kindUnion:
		branch, err := in.index(len(n.branches))
		if err != nil {
			return err
		}
		return in.skip(n.branches[branch])
	case kindRecord:
		err = in.enter()
		for i := 0; i < len(n.fields) && err == nil; i++ {
			err = in.skip(n.fields[i].of)
		}
		in.depth--
	}
	return err
}

func appendLength[S string | []byte](dst []byte, data S) []byte {
	return append(binary.AppendVarint(dst, int64(len(data))), data...)
}

// appendBytes appends a string, bytes or a fixed type.
func appendBytes(dst []byte, n *node, data []byte) ([]byte, error) {
	switch {
	case n.kind != kindFixed:
		return appendLength(dst, data), nil
	case len(data) != n.size:
		return nil, fmt.Errorf("it has %d bytes, but the %v has %d", len(data), n, n.size)
	}
	return append(dst, data...), nil
}

func appendFloat(dst []byte, k kind, x float64) []byte {
	if k == kindFloat {
		return binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(x)))
	}
	return binary.LittleEndian.AppendUint64(dst, math.Float64bits(x))
}

// encodedDefault returns the binary encoding of a field's default.
func (f *field) encodedDefault() ([]byte, error) {
	steps := freeParts
	data, ok := appendDefault(nil, f.of, f.initial, &steps)
	if !ok {
		return nil, fmt.Errorf("the default %.100s of the field %s is no %v", fmt.Sprint(f.initial), f.name, f.of)
	}
	return data, nil
}

// appendDefault reports whether the value fits. steps ends the defaults of records that refer to each other.
func appendDefault(dst []byte, n *node, value any, steps *int) ([]byte, bool) {
	*steps--
	if *steps < 0 {
		return nil, false
	}
	for i, branch := range n.branches {
		if data, ok := appendDefault(binary.AppendVarint(dst, int64(i)), branch, value, steps); ok {
			return data, true
		}
	}
	switch value := value.(type) {
	case bool:
		data, _ := binary.Append(dst, binary.LittleEndian, value)
		return data, n.kind == kindBoolean
	case json.Number:
		if n.kind.in(kindFloat, kindDouble) {
			x, err := value.Float64()
			return appendFloat(dst, n.kind, x), err == nil
		}
		i, err := value.Int64()
		return binary.AppendVarint(dst, i), err == nil && (n.kind == kindLong || n.kind == kindInt && i == int64(int32(i)))
	case string:
		return appendDefaultText(dst, n, value)
	case []any:
		ok := n.kind == kindArray
		for i := 0; i < len(value) && ok; i++ {
			dst, ok = appendDefault(binary.AppendVarint(dst, 1), n.items, value[i], steps)
		}
		return append(dst, 0), ok
	case map[string]any:
		return appendDefaultObject(dst, n, value, steps)
	}
	return dst, n.kind == kindNull
}

func appendDefaultText(dst []byte, n *node, text string) ([]byte, bool) {
	switch n.kind {
	case kindString:
		return appendLength(dst, text), true
	case kindEnum:
		index := slices.Index(n.symbols, text)
		return binary.AppendVarint(dst, int64(index)), index >= 0
	case kindFloat, kindDouble: // JSON has no numbers for NaN and the infinities.
		x, err := strconv.ParseFloat(text, 64)
		return appendFloat(dst, n.kind, x), err == nil
	case kindBytes, kindFixed:
		var data []byte
		for _, r := range text {
			if r > math.MaxUint8 {
				return nil, false
			}
			data = append(data, byte(r))
		}
		dst, err := appendBytes(dst, n, data)
		return dst, err == nil
	default:
		return nil, false
	}
}

func appendDefaultObject(dst []byte, n *node, object map[string]any, steps *int) (_ []byte, ok bool) {
	if n.kind == kindMap {
		for _, key := range slices.Sorted(maps.Keys(object)) {
			if dst, ok = appendDefault(appendLength(binary.AppendVarint(dst, 1), key), n.items, object[key], steps); !ok {
				return nil, false
			}
		}
		return append(dst, 0), true
	}
	for _, f := range n.fields {
		value, found := object[f.name]
		if !found {
			value = f.initial
		}
		if dst, ok = appendDefault(dst, f.of, value, steps); !ok {
			return nil, false
		}
	}
	return dst, n.kind == kindRecord
}
