// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file decodes ordinary JSON objects into structs several times as fast as package encoding/json. It decides no doubtful case:
// it passes an unusual member to that package, and gives up on an unusual or invalid record. Its functions take the index at which a value
// begins, and return the index after it, or 0 to give up.

import (
	"cmp"
	"encoding"
	"encoding/binary"
	"encoding/json"
	"math/bits"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// maxJSONDepth is the deepest nesting that package encoding/json accepts.
const maxJSONDepth = 10_000

type jsonField struct {
	name  string
	index int
	// kind is Invalid for a type with rules of its own, and Int64, Uint64 or Float64 for all sizes.
	kind   reflect.Kind
	isTime bool
	fields jsonFields
}

type jsonFields []jsonField

func hasJSONRules(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) ||
		t == reflect.TypeFor[json.Number]()
}

// jsonFieldsOf returns nil unless t is a struct with distinct, plain names, and without embedded fields or the option "string".
func jsonFieldsOf(t reflect.Type) (fields jsonFields) {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.@$"
	if t.Kind() != reflect.Struct || hasJSONRules(t) {
		return nil
	}
	for f := range t.Fields() {
		tag := f.Tag.Get("json")
		if tag == "-" || !f.IsExported() && !f.Anonymous {
			continue
		}
		name, options, _ := strings.Cut(tag, ",")
		name = cmp.Or(name, f.Name)
		if f.Anonymous || strings.Contains(options, "string") || strings.Trim(name, plain) != "" || fields.find([]byte(name)) != nil ||
			f.Type.Name() == "" && hasJSONRules(f.Type) {
			return nil
		}
		field := jsonField{name: name, index: f.Index[0], isTime: f.Type == reflect.TypeFor[time.Time](), fields: jsonFieldsOf(f.Type)}
		switch zero := reflect.Zero(f.Type); {
		case hasJSONRules(f.Type):
		case zero.CanInt():
			field.kind = reflect.Int64
		case zero.CanUint():
			field.kind = reflect.Uint64
		case zero.CanFloat():
			field.kind = reflect.Float64
		default:
			field.kind = f.Type.Kind()
		}
		fields = append(fields, field)
	}
	return fields
}

// find returns the field for a name in ASCII, or nil.
func (fields jsonFields) find(name []byte) *jsonField {
	for i := range fields {
		f, last := &fields[i], len(name)-1
		if len(f.name) == len(name) && f.name[last]|0x20 == name[last]|0x20 && (f.name == string(name) || strings.EqualFold(f.name, string(name))) {
			return f
		}
	}
	return nil
}

func (fields jsonFields) decode(data []byte, i int, into reflect.Value) int {
	for opener := byte('{'); byteAt(data, i) == opener; opener = ',' {
		i = skipSpace(data, i+1)
		end := skipPlainString(data, i)
		if end == 0 {
			return 0
		}
		f := fields.find(data[i+1 : end-1])
		if i = skipSpace(data, end); byteAt(data, i) != ':' {
			return 0
		}
		if i = skipSpace(data, i+1); f != nil {
			end = f.decode(data, i, into.Field(f.index))
		} else {
			end = skipValid(data, i)
		}
		if end == 0 {
			return 0
		}
		if i = skipSpace(data, end); byteAt(data, i) == '}' {
			return i + 1
		}
	}
	return 0
}

func (f *jsonField) decode(data []byte, i int, into reflect.Value) int {
	switch {
	case f.fields != nil && byteAt(data, i) == '{':
		return f.fields.decode(data, i, into)
	case f.kind == reflect.String:
		if end := skipPlainString(data, i); end > 0 {
			into.SetString(string(data[i+1 : end-1]))
			return end
		}
	case f.isTime:
		t, _ := reflect.TypeAssert[*time.Time](into.Addr())
		if end := skipPlainString(data, i); end > 0 && t.UnmarshalJSON(data[i:end]) == nil {
			return end
		}
	default:
		if end := skipDecimal(data, i); end > 0 && f.setNumber(data[i:end], into) {
			return end
		}
	}
	end := skipUnchecked(data, i)
	if end == 0 {
		return 0
	}
	if text := data[i:end]; f.kind == reflect.Bool && (string(text) == "true" || string(text) == "false") {
		into.SetBool(text[0] == 't')
	} else if json.Unmarshal(text, into.Addr().Interface()) != nil {
		return 0
	}
	return end
}

func (f *jsonField) setNumber(text []byte, into reflect.Value) bool {
	switch f.kind {
	case reflect.Int64:
		n, err := strconv.Atoi(string(text))
		into.SetInt(int64(n))
		return err == nil && !into.OverflowInt(int64(n))
	case reflect.Uint64:
		n, err := strconv.ParseUint(string(text), 10, 64)
		into.SetUint(n)
		return err == nil && !into.OverflowUint(n)
	case reflect.Float64:
		n, err := strconv.ParseFloat(string(text), into.Type().Bits())
		into.SetFloat(n)
		return err == nil
	default:
		return false
	}
}

func byteAt(data []byte, i int) byte {
	if i < len(data) {
		return data[i]
	}
	return 0
}

func skipSpace(data []byte, i int) int {
	for i < len(data) && data[i] <= ' ' && (data[i] == ' ' || data[i] == '\n' || data[i] == '\r' || data[i] == '\t') {
		i++
	}
	return i
}

// skipPlainString passes a string of ASCII without escapes.
func skipPlainString(data []byte, i int) int {
	const ones = 0x0101010101010101
	if byteAt(data, i) != '"' {
		return 0
	}
	for i++; i+8 <= len(data); i += 8 {
		// The lowest byte whose high bit is set is the first that is not ASCII, or is a control character, a quote or a backslash.
		w := binary.LittleEndian.Uint64(data[i:])
		if special := (w | (w - ones*' ') | ((w ^ ones*'"') - ones) | ((w ^ ones*'\\') - ones)) & (ones * 0x80); special != 0 {
			i += bits.TrailingZeros64(special) / 8
			break
		}
	}
	for ; i < len(data) && data[i] >= ' ' && data[i] < 0x80 && data[i] != '\\'; i++ {
		if data[i] == '"' {
			return i + 1
		}
	}
	return 0
}

func skipDigits(data []byte, i int) int {
	for i < len(data) && data[i]-'0' <= 9 {
		i++
	}
	return i
}

// skipDecimal passes a number without an exponent.
func skipDecimal(data []byte, i int) int {
	if byteAt(data, i) == '-' {
		i++
	}
	end := skipDigits(data, i)
	if end == i || data[i] == '0' && end > i+1 {
		return 0
	}
	if byteAt(data, end) == '.' {
		i, end = end+1, skipDigits(data, end+1)
	}
	if end == i || byteAt(data, end)|0x20 == 'e' {
		return 0
	}
	return end
}

// skipValid passes any valid value of a member.
func skipValid(data []byte, i int) int {
	if end := skipPlainString(data, i); end > 0 {
		return end
	}
	if end := skipDecimal(data, i); end > 0 {
		return end
	}
	if end := skipUnchecked(data, i); end > 0 && json.Valid(data[i:end]) {
		return end
	}
	return 0
}

// skipUnchecked finds the end of a member's value, on the assumption that it is valid.
func skipUnchecked(data []byte, i int) int {
	for depth, quoted := 0, false; i < len(data) && depth < maxJSONDepth/2; i++ {
		switch c := data[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case depth == 0 && (c == ',' || c == '}'):
			return i
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
	}
	return 0
}
