// SPDX-License-Identifier: Apache-2.0

package keyed

// This file writes keys as text, for the identities of results.

import (
	"reflect"
	"strconv"
)

// KeyText returns a text that differs for all keys of one type. Destinations store it, so it never changes. It does not use a type's
// String method, which may give two keys the same text. A string is itself, and the parts of other keys are separated by commas.
func KeyText(key any) string {
	v := reflect.ValueOf(key)
	if v.Kind() == reflect.String {
		return v.String()
	}
	text := appendParts(nil, v)
	return string(text[:max(len(text)-1, 0)])
}

// appendParts appends each part of v, followed by a comma.
func appendParts(dst []byte, v reflect.Value) []byte {
	switch {
	case v.CanInt():
		dst = strconv.AppendInt(dst, v.Int(), 10)
	case v.CanUint():
		dst = strconv.AppendUint(dst, v.Uint(), 10)
	case v.Kind() == reflect.Bool:
		dst = strconv.AppendBool(dst, v.Bool())
	case v.Kind() == reflect.String:
		// Which characters Quote escapes depends on the version of Unicode.
		dst = strconv.AppendQuoteToASCII(dst, v.String())
	case v.Kind() == reflect.Array:
		for i := range v.Len() {
			dst = appendParts(dst, v.Index(i))
		}
		return dst
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			dst = appendParts(dst, field)
		}
		return dst
	}
	return append(dst, ',')
}
