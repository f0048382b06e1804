// SPDX-License-Identifier: Apache-2.0

package jsonform

// This file finds the values that package encoding/json changes without an error. The library has written them, so they have no cycle.

import (
	"bytes"
	"errors"
	"reflect"
	"strconv"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// hasReplacement reports whether a text has U+FFFD, which stands for an invalid byte. Package encoding/json writes the character itself,
// and the lenient encoder writes its escape.
func hasReplacement(data []byte) bool {
	return bytes.Contains(data, []byte("\ufffd")) || bytes.Contains(data, []byte(`\ufffd`))
}

// checkTexts finds a string that is not UTF-8.
func checkTexts(t *gotype.Type, v reflect.Value) error {
	return walk(t, v, func(t *gotype.Type, v reflect.Value) error {
		if t.Writes.JSON || t.Writes.Text {
			return nil
		}
		return gotype.CheckText(v.String())
	})
}

// hasOldTime reports whether a text may have a time from before 1973. Until then, some zones had offsets with seconds.
func hasOldTime(data []byte) bool {
	const date = len(`"2006-01-02`)
	for len(data) > date {
		i := bytes.IndexByte(data[date:], 'T')
		if i < 0 {
			return false
		}
		if data[i] == '"' && data[i+5] == '-' && string(data[i+1:i+5]) < "1973" {
			return true
		}
		data = data[i+1:]
	}
	return false
}

// repairOffsets writes the times whose offsets have seconds in UTC. RFC 3339 has no such offset, and the library drops the seconds.
func repairOffsets(data []byte, t *gotype.Type, v reflect.Value) []byte {
	textOf := func(at time.Time) []byte { return strconv.AppendQuote(nil, at.Format(time.RFC3339Nano)) }
	_ = walk(t, v, func(_ *gotype.Type, v reflect.Value) error { // The function never fails.
		if !v.CanInterface() {
			return nil
		}
		at, _ := reflect.TypeAssert[time.Time](reflect.Indirect(v))
		if _, offset := at.Zone(); offset%60 != 0 {
			data = bytes.ReplaceAll(data, textOf(at), textOf(at.UTC()))
		}
		return nil
	})
	return data
}

// walk visits the strings within a value, and the parts that write themselves, unless they are nil.
func walk(t *gotype.Type, v reflect.Value, visit func(*gotype.Type, reflect.Value) error) (err error) {
	lender, isJoined := t.ObjectLender()
	switch {
	case t.Go.Kind() == reflect.Pointer && v.IsNil():
	case isJoined:
		fields, _ := fieldsBeside(t, lender)
		return walkFields(fields, v, visit)
	case t.Writes.JSON || t.Writes.Text || t.Kind == gotype.String:
		return visit(t, v)
	case t.Kind == gotype.Any && !v.IsNil():
		return walk(gotype.Of(v.Elem().Type()), v.Elem(), visit)
	case t.Go.Kind() == reflect.Pointer:
		return walk(t.Elem, v.Elem(), visit)
	case t.Kind == gotype.List:
		for i := 0; i < v.Len() && err == nil; i++ {
			err = walk(t.Elem, v.Index(i), visit)
		}
	case t.Kind == gotype.Map:
		for entry := v.MapRange(); err == nil && entry.Next(); {
			err = errors.Join(walk(t.Key, entry.Key(), visit), walk(t.Elem, entry.Value(), visit))
		}
	case t.Go.Kind() == reflect.Struct:
		fields, _ := fieldsOf(t)
		return walkFields(fields, v, visit)
	}
	return err
}

func walkFields(fields []gotype.Field, v reflect.Value, visit func(*gotype.Type, reflect.Value) error) (err error) {
	for _, f := range fields {
		if value, found := f.Get(v); found {
			err = walk(f.Type, value, visit)
		}
		if err != nil {
			return f.Refuse(err)
		}
	}
	return nil
}
