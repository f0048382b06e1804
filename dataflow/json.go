// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements the format JSON on top of package encoding/json.

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unsafe"

	lenient "github.com/segmentio/encoding/json"

	"github.com/gust-stream/gust/dataflow/internal/slab"
)

type jsonFormat[T any] struct {
	// object is nil unless T can take the fast path.
	object *jsonObject
	// revealsKey says that T is a Result whose key has unexported fields.
	revealsKey bool
	// texts is nil unless one goroutine owns the format.
	texts *slab.Strings
}

// ForSplit returns a faster form of the format, for one goroutine at a time. Sources look for this method.
func (f *jsonFormat[T]) ForSplit() Format[T] {
	return &jsonFormat[T]{object: f.object, revealsKey: f.revealsKey, texts: new(slab.Strings)}
}

// maxRewrites is the number of durations in one record from which the lenient decoder takes over. Each rewrite costs a pass over the record.
const maxRewrites = 64

func (f *jsonFormat[T]) Decode(data []byte, value *T) error {
	if f.object != nil {
		if end := f.object.decode(data, 0, unsafe.Pointer(value), f.texts); end > 0 && skipSpace(data, end) == len(data) {
			return nil
		}
	}
	var zero T
	for n := 0; n != maxRewrites || hasLongNumber(data); n++ {
		*value = zero
		err := json.Unmarshal(data, value)
		if data = rewriteDuration(data, err); data == nil {
			return err
		}
	}
	*value = zero
	return lenient.Unmarshal(data, value)
}

// hasLongNumber reports whether data has a run of digits that the lenient decoder could wrap around.
func hasLongNumber(data []byte) bool {
	digits := 0
	return slices.ContainsFunc(data, func(c byte) bool {
		if digits++; c < '0' || c > '9' {
			digits = 0
		}
		return digits == 20
	})
}

// rewriteDuration returns data with a number in place of the duration that err is about, or nil. Release 0.2.0 wrote durations as strings.
func rewriteDuration(data []byte, err error) []byte {
	e, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok || e.Type != reflect.TypeFor[time.Duration]() || e.Value != "string" || e.Offset < 2 || e.Offset > int64(len(data)) {
		return nil
	}
	start := bytes.LastIndexByte(data[:e.Offset-1], '"')
	d, err := time.ParseDuration(string(data[start+1 : e.Offset-1]))
	if err != nil || start < 0 {
		return nil
	}
	return slices.Concat(data[:start], strconv.AppendInt(nil, int64(d), 10), data[e.Offset:])
}

func (f *jsonFormat[T]) Append(dst []byte, value *T) ([]byte, error) {
	var record any = value
	if result, ok := record.(anyResult); ok && f.revealsKey {
		record = result.withRevealedKey()
	}
	data, err := json.Marshal(record)
	if e, ok := errors.AsType[*json.MarshalerError](err); ok && (e.Type == reflect.TypeFor[time.Time]() || e.Type == reflect.TypeFor[*time.Time]()) {
		// One wrong timestamp can put a window beyond the year 9999, which must not halt the job.
		data, err = lenient.Marshal(record)
	}
	if e, ok := errors.AsType[*json.UnsupportedValueError](err); ok && e.Value.CanFloat() { // any other such value is a cycle
		err = fmt.Errorf("%w, in the record %s", err, abbreviate(fmt.Sprintf("%+v", *value)))
	}
	return append(dst, data...), err
}

// anyResult is a Result of any type.
type anyResult interface{ withRevealedKey() any }

func (r Result[K, V]) withRevealedKey() any {
	return &struct {
		Operator string `json:"operator"`
		Key      any    `json:"key"`
		Window
		Value V `json:"value"`
	}{r.Operator, reveal(reflect.ValueOf(&r.Key).Elem()), r.Window, r.Value}
}

// hidesFields reports whether package encoding/json would leave out a part of a key because it is unexported.
func hidesFields(t reflect.Type) bool {
	if p := reflect.PointerTo(t); p.Implements(reflect.TypeFor[json.Marshaler]()) || p.Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
		return false
	}
	if t.Kind() == reflect.Struct {
		for f := range t.Fields() {
			written := f.IsExported() || f.Anonymous && f.Type.Kind() == reflect.Struct
			if f.Name != "_" && f.Tag.Get("json") != "-" && (!written || hidesFields(f.Type)) {
				return true
			}
		}
	}
	return t.Kind() == reflect.Array && hidesFields(t.Elem())
}

// reveal returns an addressable key with maps in place of the structs that hide fields.
func reveal(v reflect.Value) any {
	if !hidesFields(v.Type()) {
		return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Interface()
	}
	if v.Kind() == reflect.Array {
		elements := make([]any, v.Len())
		for i := range elements {
			elements[i] = reveal(v.Index(i))
		}
		return elements
	}
	members := map[string]any{}
	for f, value := range v.Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); f.Name != "_" && name != "-" {
			members[cmp.Or(name, f.Name)] = reveal(value)
		}
	}
	return members
}
