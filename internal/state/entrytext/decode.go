// SPDX-License-Identifier: Apache-2.0

// This file turns bytes into text.

package entrytext

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/tuple"
)

const (
	// maxDepth limits the nesting of JSON that is shown as such. Indenting it costs the square of its depth.
	maxDepth = 64
	// maxClass limits the length of a class's name.
	maxClass = 200
)

// The first bytes of Kryo's values.
const (
	kryoNamed   = 1
	kryoInteger = 2
	kryoString  = 3
	kryoBoolean = 5
	kryoLong    = 9
)

// Decoded is a key or a value for people.
type Decoded struct {
	// Format is the one that could be applied, and never Auto.
	Format Format
	// JSON is the value, which for Hex is a string of "0x" and the digits.
	JSON json.RawMessage
	// Class names the Java class that kept a Kryo value from being decoded.
	Class string
	// Partial is set if JSON leaves out a part of a Gust value.
	Partial bool
}

// String returns one line of printable text. It is the JSON, but Hex has no quotes.
func (d Decoded) String() string {
	if d.Format == Hex {
		return string(d.JSON[1 : len(d.JSON)-1])
	}
	return string(d.JSON)
}

// Decode decodes data, or only the beginning of a longer value if cut is set. Such a beginning is shown as text or as hex,
// but a Gust value as far as it goes.
func Decode(data []byte, c Codec, cut bool) Decoded {
	class := ""
	switch {
	case c.Format == Gust:
		return decodeGust(data, c, cut)
	case cut && c.Format != Hex:
		if text := withoutSplitRune(data); isText(text) {
			return encode(Text, string(text))
		}
	case c.Format == Kryo:
		value, err := decodeKryo(data, c.OldKryo)
		if err == nil {
			return encode(Kryo, forJSON(value))
		}
		if unknown, ok := errors.AsType[*kryo.UnknownClassError](err); ok {
			class = termtext.Linef("%.*s", maxClass, unknown.Name)
		}
	case c.Format == Int64BE && len(data) == 8:
		return encode(Int64BE, int64(binary.BigEndian.Uint64(data)))
	case c.Format == Int64LE && len(data) == 8:
		return encode(Int64LE, int64(binary.LittleEndian.Uint64(data)))
	case (c.Format == JSON || c.Format == Auto && len(data) > 0 && (data[0] == '{' || data[0] == '[')) && isJSON(data):
		return encode(JSON, json.RawMessage(data))
	case c.Format == Text && utf8.Valid(data), (c.Format == Auto || c.Format == JSON) && isText(data):
		return encode(Text, string(data))
	}
	return Decoded{Format: Hex, JSON: []byte(`"0x` + hex.EncodeToString(data) + `"`), Class: class}
}

// DecodeKey is Decode for a key. It shows JSON as text or as hex if Keys would otherwise not find it, as when it has spaces.
func DecodeKey(key []byte, c Codec) Decoded {
	d := Decode(key, c, false)
	switch {
	case d.Format != JSON || bytes.Equal(d.JSON, key) || c.Finds(d.String(), key):
		return d
	case c.Format == Auto:
		return Decode(key, Codec{Format: Text}, false)
	}
	return Decode(key, Codec{Format: Hex}, false)
}

func decodeKryo(data []byte, old bool) (any, error) {
	switch {
	case !old, len(data) > 0 && (data[0] == kryoInteger || data[0] == kryoLong || data[0] == kryoBoolean):
		return kryo.StateValue(data)
	case len(data) > 2 && data[0] == kryoString && data[1] == 1:
		return kryo.StateValue(append([]byte{kryoString}, data[2:]...))
	}
	return nil, kryo.ErrMalformed
}

// forJSON replaces, in place, the values that JSON cannot express or would express misleadingly.
func forJSON(value any) any {
	switch v := value.(type) {
	case []byte:
		return "0x" + hex.EncodeToString(v)
	case tuple.Char:
		return string(rune(v))
	case float32:
		if text, ok := forJSON(float64(v)).(string); ok {
			return text
		}
	case float64:
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return strconv.FormatFloat(v, 'g', -1, 64)
		}
	case []any:
		for i := range v {
			v[i] = forJSON(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = forJSON(v[name])
		}
	}
	return value
}

// compactJSON returns a value as JSON without spaces, and with no more escapes than JSON requires.
func compactJSON(value any) []byte {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return strconv.AppendQuote(nil, "cannot be shown")
	}
	text := bytes.TrimSuffix(out.Bytes(), []byte("\n"))
	if bytes.Contains(text, []byte(`\u202`)) { // Go always escapes the separators of lines and paragraphs, and Python does not.
		text = []byte(strings.NewReplacer(`\\`, `\\`, `\u2028`, "\u2028", `\u2029`, "\u2029").Replace(string(text)))
	}
	return text
}

// encode writes a value as JSON in which every character that is not printable is escaped.
func encode(format Format, value any) Decoded {
	var out []byte
	for _, r := range string(compactJSON(value)) {
		if unicode.IsGraphic(r) {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return Decoded{Format: format, JSON: out}
}

func isText(data []byte) bool {
	return utf8.Valid(data) && !bytes.ContainsFunc(data, func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\r\n", r) })
}

// withoutSplitRune drops the part of a character that remains where text was cut.
func withoutSplitRune(data []byte) []byte {
	for i := len(data) - 1; i >= 0 && i > len(data)-utf8.UTFMax; i-- {
		if utf8.RuneStart(data[i]) && !utf8.FullRune(data[i:]) {
			return data[:i]
		}
	}
	return data
}

// isJSON reports whether data is JSON in UTF-8 that is nested at most maxDepth deep.
func isJSON(data []byte) bool {
	depth, quoted := 0, false
	for i := 0; i < len(data) && depth <= maxDepth; i++ {
		switch c := data[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth--
		}
	}
	return depth == 0 && utf8.Valid(data) && json.Valid(data)
}
