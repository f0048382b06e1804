// SPDX-License-Identifier: Apache-2.0

// This file detects and decodes UTF-16 and UTF-32.

package textfile

import (
	"bytes"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Encoding returns the encoding of a file that begins with head, or nil for UTF-8. A file without a byte order mark has the fallback. If that
// is nil, the zeros in its first four bytes identify UTF-16.
func Encoding(head []byte, fallback encoding.Encoding) encoding.Encoding {
	begins := func(mark string) bool { return bytes.HasPrefix(head, []byte(mark)) }
	unmarked := fallback == nil && len(head) >= 4
	switch {
	case begins("\uFEFF"):
		return nil
	case begins("\xff\xfe\x00\x00"):
		return utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)
	case begins("\x00\x00\xfe\xff"):
		return utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)
	case begins("\xff\xfe"), unmarked && head[0] != 0 && head[1] == 0 && head[2]|head[3] != 0:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case begins("\xfe\xff"), unmarked && head[0] == 0 && head[1] != 0 && head[2]|head[3] != 0:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	}
	return fallback
}

// UTF8 converts a file from UTF-16 or UTF-32, and removes its byte order mark. Any other bytes stay as they are.
func UTF8(data []byte) []byte {
	if e := Encoding(data, nil); e != nil && len(data)%2 == 0 {
		data, _ = e.NewDecoder().Bytes(data) // These decoders replace invalid input, and do not fail.
	}
	return bytes.TrimPrefix(data, []byte("\uFEFF"))
}
