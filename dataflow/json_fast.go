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
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"
	"unsafe"

	"github.com/gust-stream/gust/dataflow/internal/slab"
)

type jsonField struct {
	name   string
	of     reflect.Type
	offset uintptr
	// kind is Invalid for a type with rules of its own, and Int64, Uint64 or Float64 for all sizes of bits.
	kind   reflect.Kind
	bits   int
	isTime bool
	object *jsonObject
}

// jsonObject decodes one type of struct.
type jsonObject struct {
	fields []jsonField
	// expected has the members of earlier records. Most records of a stream have the same ones in the same order, and comparing a name is
	// much cheaper than parsing it and finding its field.
	expected atomic.Pointer[[]jsonMember]
}

// jsonMember is the text from the end of the previous value, or from the object's start, up to a colon.
type jsonMember struct {
	text string
	// words has the first 16 bytes of text, and masks has ones where those are not padding.
	words, masks [2]uint64
	// field is nil if the struct lacks the member.
	field *jsonField
}

func hasJSONRules(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) ||
		t == reflect.TypeFor[json.Number]()
}

// jsonObjectOf returns nil unless t is a struct with distinct, plain names, without embedded fields, and without options that affect reading.
func jsonObjectOf(t reflect.Type) *jsonObject {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.@$"
	if t.Kind() != reflect.Struct || hasJSONRules(t) {
		return nil
	}
	o := new(jsonObject)
	o.expected.Store(new([]jsonMember))
	for f := range t.Fields() {
		tag := f.Tag.Get("json")
		if tag == "-" || !f.IsExported() && !f.Anonymous {
			continue
		}
		name, options, _ := strings.Cut(tag, ",")
		name = cmp.Or(name, f.Name)
		hasOddName := strings.Trim(name, plain) != "" || o.find([]byte(name)) != nil
		hasOddType := f.Type.Name() == "" && hasJSONRules(f.Type)
		if f.Anonymous || affectsReading(options) || hasOddName || hasOddType {
			return nil
		}
		field := jsonField{name: name, of: f.Type, offset: f.Offset, bits: 8 * int(f.Type.Size())}
		field.isTime, field.object = f.Type == reflect.TypeFor[time.Time](), jsonObjectOf(f.Type)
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
		o.fields = append(o.fields, field)
	}
	return o
}

// affectsReading reports whether the options of a tag may change how a field is read. A release of Go can add such an option.
func affectsReading(options string) bool {
	for option := range strings.SplitSeq(options, ",") {
		if !slices.Contains([]string{"", "omitempty", "omitzero"}, option) {
			return true
		}
	}
	return false
}

// find returns the field for a name in ASCII, or nil.
func (o *jsonObject) find(name []byte) *jsonField {
	for i := range o.fields {
		f, last := &o.fields[i], len(name)-1
		if len(f.name) == len(name) && f.name[last]|0x20 == name[last]|0x20 && (f.name == string(name) || strings.EqualFold(f.name, string(name))) {
			return f
		}
	}
	return nil
}

// decode fills the struct at into. fits says that it has a field for one of the members.
func (o *jsonObject) decode(data []byte, i int, into unsafe.Pointer, texts *slab.Strings) (next int, fits bool) {
	expected := *o.expected.Load()
	for n := 0; ; n++ {
		var f *jsonField
		if n < len(expected) && expected[n].beginsAt(data, i) {
			f, i = expected[n].field, i+len(expected[n].text)
		} else if end := skipSpace(data, i); n > 0 && byteAt(data, end) == '}' {
			return end + 1, fits
		} else if f, i = o.readName(data, i, n); i == 0 {
			return 0, false
		}
		if i = skipSpace(data, i); f != nil {
			fits = true
			i = f.decode(data, i, unsafe.Add(into, f.offset), texts)
		} else if end := skipPlainString(data, i); end > 0 {
			i = end
		} else {
			i = skipValid(data, i)
		}
		if i == 0 {
			return 0, false
		}
	}
}

// readName passes all that precedes the value of the member number n, and returns the member's field or nil.
func (o *jsonObject) readName(data []byte, start, n int) (f *jsonField, end int) {
	i := skipSpace(data, start)
	if opener := byteAt(data, i); n == 0 && opener != '{' || n > 0 && opener != ',' {
		return nil, 0
	}
	i = skipSpace(data, i+1)
	if end = skipPlainString(data, i); end == 0 {
		return nil, 0
	}
	f = o.find(data[i+1 : end-1])
	if end = skipSpace(data, end) + 1; byteAt(data, end-1) != ':' {
		return nil, 0
	}
	o.expect(n, data[start:end], f)
	return f, end
}

// expect notes the beginning of the member number n. It rarely replaces another, because all tasks share them, and records may vary.
func (o *jsonObject) expect(n int, text []byte, f *jsonField) {
	const maxMembers, maxText, replaceOneIn = 128, 128, 4096
	expected := *o.expected.Load()
	if n > len(expected) || n >= maxMembers || len(text) > maxText || n < len(expected) && rand.Uint32()%replaceOneIn != 0 {
		return
	}
	var padded [16]byte
	copy(padded[:], text)
	m := jsonMember{text: string(text), field: f}
	for i := range m.words {
		m.words[i], m.masks[i] = binary.LittleEndian.Uint64(padded[8*i:]), 1<<(8*max(len(text)-8*i, 0))-1
	}
	o.expected.Store(new(slices.Concat(expected[:n], []jsonMember{m}, expected[min(n+1, len(expected)):])))
}

func (m *jsonMember) beginsAt(data []byte, i int) bool {
	rest := data[i:]
	if len(m.text) > 16 || len(rest) < 16 {
		return len(rest) >= len(m.text) && string(rest[:len(m.text)]) == m.text
	}
	return binary.LittleEndian.Uint64(rest)&m.masks[0] == m.words[0] && binary.LittleEndian.Uint64(rest[8:])&m.masks[1] == m.words[1]
}

func (f *jsonField) decode(data []byte, i int, into unsafe.Pointer, texts *slab.Strings) int {
	switch {
	case f.kind == reflect.String:
		if end := skipPlainString(data, i); end > 0 {
			*(*string)(into) = texts.CopyOf(data[i+1 : end-1])
			return end
		}
	case f.kind == reflect.Int64:
		if n, end := readInteger(data, i); end > 0 && n<<(64-f.bits)>>(64-f.bits) == n {
			f.setInteger(uint64(n), into)
			return end
		}
		fallthrough
	case f.kind == reflect.Uint64 || f.kind == reflect.Float64:
		if end := skipDecimal(data, i); end > 0 && f.setNumber(data[i:end], into) {
			return end
		}
	case f.object != nil && byteAt(data, i) == '{':
		end, _ := f.object.decode(data, i, into, texts)
		return end
	case f.isTime:
		if end := skipPlainString(data, i); end > 0 && (*time.Time)(into).UnmarshalJSON(data[i:end]) == nil {
			return end
		}
	}
	end := skipUnchecked(data, i)
	if end == 0 {
		return 0
	}
	if text := data[i:end]; f.kind == reflect.Bool && (string(text) == "true" || string(text) == "false") {
		*(*bool)(into) = text[0] == 't'
	} else if !utf8.Valid(text) || hasHalfCharacter(text) || json.Unmarshal(text, reflect.NewAt(f.of, into).Interface()) != nil {
		return 0
	}
	return end
}

func (f *jsonField) setNumber(text []byte, into unsafe.Pointer) bool {
	switch f.kind {
	case reflect.Int64:
		n, err := strconv.ParseInt(string(text), 10, f.bits)
		f.setInteger(uint64(n), into)
		return err == nil
	case reflect.Uint64:
		n, err := strconv.ParseUint(string(text), 10, f.bits)
		f.setInteger(n, into)
		return err == nil
	default:
		n, err := strconv.ParseFloat(string(text), f.bits)
		if f.bits == 32 {
			*(*float32)(into) = float32(n)
		} else {
			*(*float64)(into) = n
		}
		return err == nil
	}
}

func (f *jsonField) setInteger(n uint64, into unsafe.Pointer) {
	switch f.bits {
	case 64:
		*(*uint64)(into) = n
	case 32:
		*(*uint32)(into) = uint32(n)
	case 16:
		*(*uint16)(into) = uint16(n)
	default:
		*(*uint8)(into) = uint8(n)
	}
}
