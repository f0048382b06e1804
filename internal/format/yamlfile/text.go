// SPDX-License-Identifier: Apache-2.0

// This file turns the bytes of a text file into UTF-8.

package yamlfile

import (
	"strings"
	"unicode/utf8"

	"github.com/gust-stream/gust/internal/format/textfile"
)

// strayBase plus a byte stands for that byte where it is not UTF-8. The range is for private use, so the parser passes it on, and
// one can tell afterwards whether the byte was in a comment or in a value.
const strayBase = 0x10FE00

// Text returns the content of a text file as UTF-8 with line feeds. The file may be UTF-8 or UTF-16, with or without a byte order
// mark; bytes that are not UTF-8 are read as Windows-1252, which includes Latin-1.
func Text(data []byte) string { return strings.Map(fromStray, decode(data)) }

// decode is Text, but leaves the bytes that are not UTF-8 marked.
func decode(data []byte) string {
	data = textfile.UTF8(data)
	var text strings.Builder
	for len(data) > 0 {
		r, size := utf8.DecodeRune(data)
		if r == utf8.RuneError && size == 1 {
			r = strayBase + rune(data[0])
		}
		text.WriteRune(r)
		data = data[size:]
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text.String())
}

// fromStray reads a marked byte as Windows-1252, which differs from Latin-1 in the range 0x80 to 0x9F.
func fromStray(r rune) rune {
	switch b := r - strayBase; {
	case b < 0x80 || b > 0xFF:
		return r
	case b < 0xA0:
		return []rune("€\uFFFD‚ƒ„…†‡ˆ‰Š‹Œ\uFFFDŽ\uFFFD\uFFFD‘’“”•–—˜™š›œ\uFFFDžŸ")[b-0x80]
	default:
		return b
	}
}
