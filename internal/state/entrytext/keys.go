// SPDX-License-Identifier: Apache-2.0

// This file turns the text of a key into the bytes that it may stand for.

package entrytext

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gust-stream/gust/internal/state/javavalue"
	"github.com/gust-stream/gust/messaging/kryo"
)

// Keys returns the keys that text may stand for under a codec, without duplicates. People need not know a key's type: 7 is tried as a
// string and as each kind of integer. A text in JSON's quotes is also tried without them, and "0x" with hex digits as those bytes.
func Keys(text string, c Codec) [][]byte {
	var keys [][]byte
	digits, prefixed := strings.CutPrefix(text, "0x")
	if raw, err := hex.DecodeString(digits); err == nil && (prefixed || c.Format == Hex) {
		keys = append(keys, raw)
	}
	values := []any{text}
	if value, ok := parseJSON(text); ok {
		values = append(values, value)
	}
	for _, value := range values {
		keys = append(keys, c.encodings(value)...)
	}
	if c.Format == JSON && isJSON([]byte(text)) {
		keys = append(keys, []byte(text))
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

// AllKeys returns the keys that text may stand for in a format, under any encoder.
func AllKeys(text string, format Format) [][]byte {
	formats := []Format{format}
	if format == Auto {
		formats = []Format{Auto, JSON, Kryo, Gust}
	}
	var keys [][]byte
	for _, f := range formats {
		keys = slices.Concat(keys, Keys(text, Codec{Format: f}), Keys(text, Codec{Format: f, OldKryo: true}))
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

func parseJSON(text string) (value any, ok bool) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	ok = isJSON([]byte(text)) && decoder.Decode(&value) == nil
	return value, ok
}

// encodings returns the ways in which a program may have written a value that JSON has given.
func (c Codec) encodings(value any) (keys [][]byte) {
	switch c.Format {
	case Gust:
		return javavalue.Encodings(value)
	case Kryo:
		return kryoEncodings(value, c.OldKryo)
	case JSON:
		return [][]byte{compactJSON(value)}
	case Auto, Text, Hex, Int64BE, Int64LE:
	}
	if text, ok := value.(string); ok && (c.Format == Auto || c.Format == Text) {
		keys = append(keys, []byte(text))
	}
	if n, ok := integer(value); ok {
		if c.Format == Auto || c.Format == Int64BE {
			keys = append(keys, binary.BigEndian.AppendUint64(nil, uint64(n)))
		}
		if c.Format == Auto || c.Format == Int64LE {
			keys = append(keys, binary.LittleEndian.AppendUint64(nil, uint64(n)))
		}
	}
	return keys
}

func integer(value any) (int64, bool) {
	number, _ := value.(json.Number)
	n, err := strconv.ParseInt(string(number), 10, 64)
	return n, err == nil
}

func kryoEncodings(value any, old bool) (keys [][]byte) {
	switch v := value.(type) {
	case string:
		if old {
			return [][]byte{oldKryoString(v)}
		}
	case []any:
		return kryoLists(v)
	case map[string]any:
		return nil
	}
	for _, typed := range javaTypes(value) {
		if key, err := kryo.AppendObject(nil, typed); err == nil {
			keys = append(keys, key)
		}
	}
	return keys
}

// javaTypes returns a value in each type that it may have in Java, beginning with Long and Integer for a whole number.
func javaTypes(value any) []any {
	number, ok := value.(json.Number)
	if !ok {
		return []any{value}
	}
	f, _ := number.Float64() // A number that is out of range becomes infinite, as in Java.
	n, whole := integer(value)
	switch {
	case !whole:
		return []any{f, float32(f)}
	case n < math.MinInt32 || n > math.MaxInt32:
		return []any{n, f}
	case n < math.MinInt16 || n > math.MaxInt16:
		return []any{n, int32(n), f}
	}
	return []any{n, int32(n), f, int16(n)}
}

// kryoLists encodes a list of strings and primitive types, as the usual classes. Its whole numbers are all Longs or all Integers.
func kryoLists(list []any) (keys [][]byte) {
	for _, narrow := range []bool{false, true} {
		typed := make([]any, len(list))
		for i, element := range list {
			types := javaTypes(element)
			if typed[i] = types[0]; narrow && len(types) > 2 {
				typed[i] = types[1]
			}
		}
		for _, class := range []string{"java.util.ArrayList", "java.util.Arrays$ArrayList", "org.apache.storm.tuple.Values"} {
			name, _ := kryo.AppendObject(nil, class) // a string can always be encoded
			if key, err := kryo.AppendValues(append([]byte{kryoNamed, 0}, name[1:]...), typed); err == nil {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// oldKryoString encodes a string as Kryo 3 and 4 do. They use the short form for ASCII of up to 63 characters, and Kryo 5 of up to 32.
func oldKryoString(text string) []byte {
	key := []byte{kryoString, 1}
	if len(text) > 1 && len(text) < 64 && !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		key = append(key, text...)
		key[len(key)-1] |= 0x80
		return key
	}
	modern, _ := kryo.AppendObject(nil, text) // a string can always be encoded
	return append(key, modern[1:]...)
}
