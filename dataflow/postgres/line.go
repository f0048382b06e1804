// SPDX-License-Identifier: Apache-2.0

package postgres

// This file has the text format of COPY, in which a line has values that are separated by tabs.

import "bytes"

const null = `\N`

func needsEscape(c byte) bool { return c == '\\' || c <= '\r' }

func appendEscaped(dst, text []byte) []byte {
	start := 0
	for i, c := range text {
		if needsEscape(c) {
			dst = append(append(dst, text[start:i]...), '\\', '0'+c>>6, '0'+c>>3&7, '0'+c&7)
			start = i + 1
		}
	}
	return append(dst, text[start:]...)
}

// valuesOf returns the values of a line without its line feed. A null is nil.
func valuesOf(line []byte) [][]byte {
	values := bytes.Split(line, []byte("\t"))
	for i, value := range values {
		if string(value) == null {
			values[i] = nil
		} else {
			values[i] = appendUnescaped(make([]byte, 0, len(value)), value)
		}
	}
	return values
}

// appendUnescaped knows the two escapes that sinks have ever written: three octal digits, and a second backslash.
func appendUnescaped(dst, text []byte) []byte {
	for {
		before, after, found := bytes.Cut(text, []byte(`\`))
		dst = append(dst, before...)
		switch {
		case !found || len(after) == 0:
			return dst
		case after[0] == '\\' || len(after) < 3:
			dst = append(dst, after[0])
			text = after[1:]
		default:
			dst = append(dst, (after[0]-'0')<<6|(after[1]-'0')<<3|(after[2]-'0'))
			text = after[3:]
		}
	}
}
