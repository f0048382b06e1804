// SPDX-License-Identifier: Apache-2.0

// This file writes users' values as JSON. Unlike encoding/json, it accepts every value, and its work is bounded.

package tap

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// maxDepth limits the nesting of a value, which may be cyclic.
const maxDepth = 16

// Spread returns the exported fields of a dataflow's record. A record without any is the one field "value".
func Spread(record any) (fields []string, values []any) {
	if v := reflect.Indirect(reflect.ValueOf(record)); v.Kind() == reflect.Struct {
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				fields, values = append(fields, f.Name), append(values, v.Field(i).Interface())
			}
		}
	}
	if fields == nil {
		return []string{"value"}, []any{record}
	}
	return fields, values
}

// render leaves out the values that follow the first MaxBytes, so that a wide tuple still fits an answer.
func render(values []any) (rendered []json.RawMessage, cut bool) {
	rendered = make([]json.RawMessage, len(values))
	size := 0
	for i, value := range values {
		var w writer
		if w.cut = size >= MaxBytes; w.cut {
			w.text("...")
		} else {
			w.whole(value)
		}
		rendered[i], cut, size = w.out, cut || w.cut, size+len(w.out)
	}
	return rendered, cut
}

// writer writes one value.
type writer struct {
	out []byte
	cut bool
}

// whole survives a panic in a user's String or Error method.
func (w *writer) whole(value any) {
	defer func() {
		if recover() != nil {
			w.out, w.cut = nil, true
			w.text(fmt.Sprintf("(%T cannot be shown)", value))
		}
	}()
	w.value(reflect.ValueOf(value), 0)
}

func (w *writer) value(v reflect.Value, depth int) {
	switch kind := v.Kind(); {
	case !v.IsValid(), (kind == reflect.Pointer || kind == reflect.Interface) && v.IsNil():
		w.out = append(w.out, "null"...)
	case depth > maxDepth:
		w.cut = true
		w.text("...")
	case w.described(v.Interface()):
	case kind == reflect.Interface:
		w.value(v.Elem(), depth)
	case kind == reflect.Pointer:
		w.value(v.Elem(), depth+1)
	case kind == reflect.Bool:
		w.out = strconv.AppendBool(w.out, v.Bool())
	case v.CanInt():
		w.out = strconv.AppendInt(w.out, v.Int(), 10)
	case v.CanUint():
		w.out = strconv.AppendUint(w.out, v.Uint(), 10)
	case v.CanFloat() && !math.IsNaN(v.Float()) && !math.IsInf(v.Float(), 0):
		w.out = strconv.AppendFloat(w.out, v.Float(), 'g', -1, v.Type().Bits())
	case kind == reflect.String:
		w.bytes([]byte(v.String()[:min(v.Len(), MaxValue+utf8.UTFMax)]))
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		w.bytes(v.Bytes())
	case kind == reflect.Slice, kind == reflect.Array:
		w.list('[', ']', v.Len(), func(i int) { w.value(v.Index(i), depth+1) })
	case kind == reflect.Map, kind == reflect.Struct:
		names, members := membersOf(v)
		w.list('{', '}', len(names), func(i int) {
			w.text(names[i])
			w.out = append(w.out, ':')
			w.value(members[names[i]], depth+1)
		})
	default:
		w.text(fmt.Sprint(v))
	}
}

// described writes a value that has a text of its own, and reports whether it is one.
func (w *writer) described(value any) bool {
	switch value := value.(type) {
	case time.Time:
		w.text(value.Format(time.RFC3339Nano))
	case error:
		w.text(value.Error())
	case fmt.Stringer:
		w.text(value.String())
	default:
		return false
	}
	return true
}

// membersOf returns the exported fields of a struct in their order, or more entries of a map than fit a value, sorted by key.
func membersOf(v reflect.Value) (names []string, members map[string]reflect.Value) {
	members = map[string]reflect.Value{}
	if v.Kind() == reflect.Struct {
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				names, members[f.Name] = append(names, f.Name), v.Field(i)
			}
		}
		return names, members
	}
	for entries, n := v.MapRange(), 0; n < MaxValue/4 && entries.Next(); n++ {
		members[fmt.Sprint(entries.Key())] = entries.Value()
	}
	return slices.Sorted(maps.Keys(members)), members
}

func (w *writer) list(left, right byte, n int, element func(i int)) {
	w.out = append(w.out, left)
	for i := range n {
		if len(w.out) >= MaxValue {
			w.cut = true
			break
		}
		if i > 0 {
			w.out = append(w.out, ',')
		}
		element(i)
	}
	w.out = append(w.out, right)
}

// bytes writes valid UTF-8 as text, and anything else in hexadecimal. It looks only at the part that can be shown.
func (w *writer) bytes(b []byte) {
	end := min(len(b), MaxValue+1)
	for end < min(len(b), MaxValue+utf8.UTFMax) && !utf8.RuneStart(b[end]) {
		end++
	}
	if shown := b[:end]; utf8.Valid(shown) {
		w.text(string(shown))
	} else {
		w.text("0x" + hex.EncodeToString(shown))
	}
}

func (w *writer) text(s string) {
	const shortest = 32 // keeps the last name of an object readable
	if room := max(MaxValue-len(w.out), shortest); len(s) > room {
		s, w.cut = strings.ToValidUTF8(s[:room], "")+"...", true
	}
	quoted, _ := json.Marshal(s) // a string cannot fail
	w.out = append(w.out, quoted...)
}

// Text returns a value for people. It is JSON without the escapes that transport adds, such as those of angle brackets, and with escapes
// for all characters that are invisible or that a terminal would interpret.
func Text(value json.RawMessage) string {
	var text strings.Builder
	for rest := string(value); ; {
		plain, escape, found := strings.Cut(rest, `\`)
		if writeVisible(&text, plain); !found || escape == "" {
			return text.String()
		}
		code := escape[:min(len(escape), 5)]
		known := map[string]string{"u003c": "<", "u003e": ">", "u0026": "&"}[code]
		if known == "" {
			code = escape[:1]
		}
		text.WriteString(cmp.Or(known, `\`+code))
		rest = escape[len(code):]
	}
}

func writeVisible(text *strings.Builder, s string) {
	for _, r := range s {
		if unicode.IsPrint(r) {
			text.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(text, `\u%04x`, unit)
		}
	}
}
