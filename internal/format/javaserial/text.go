// SPDX-License-Identifier: Apache-2.0

// This file encodes strings.

package javaserial

import "unicode/utf16"

// ModifiedUTF8 encodes a string in Java's own form of UTF-8.
func ModifiedUTF8(s string) []byte {
	var out []byte
	for _, unit := range utf16.Encode([]rune(s)) {
		switch {
		case unit != 0 && unit < 0x80:
			out = append(out, byte(unit))
		case unit < 0x800:
			out = append(out, 0xc0|byte(unit>>6), 0x80|byte(unit&0x3f))
		default:
			out = append(out, 0xe0|byte(unit>>12), 0x80|byte(unit>>6&0x3f), 0x80|byte(unit&0x3f))
		}
	}
	return out
}
