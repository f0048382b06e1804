// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file finds the ends of JSON values for json_fast.go. Its functions take the index at which a value begins, and return the index after
// it, or 0 to give up.

import (
	"encoding/json"

	"github.com/gust-stream/gust/dataflow/internal/jsontext"
)

// maxJSONDepth is the deepest nesting that package encoding/json accepts.
const maxJSONDepth = 10_000

// readInteger passes an integer of at most 18 digits.
func readInteger(data []byte, i int) (n int64, end int) {
	sign := int64(1)
	if byteAt(data, i) == '-' {
		sign, i = -1, i+1
	}
	for end = i; end < len(data) && data[end]-'0' <= 9; end++ {
		n = 10*n + int64(data[end]-'0')
	}
	if next := byteAt(data, end); end == i || end > i+18 || data[i] == '0' && end > i+1 || next == '.' || next|0x20 == 'e' {
		return 0, 0
	}
	return sign * n, end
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
	if byteAt(data, i) != '"' {
		return 0
	}
	if i = jsontext.Special(data, i+1); byteAt(data, i) != '"' {
		return 0
	}
	return i + 1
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

// skipValid passes any valid value of a member. It is slow for strings.
func skipValid(data []byte, i int) int {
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
