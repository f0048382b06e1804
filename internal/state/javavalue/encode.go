// SPDX-License-Identifier: Apache-2.0

// This file encodes the keys that people type.

package javavalue

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Encodings returns the stored values that a JSON value, with its numbers as json.Number, may stand for. It covers strings, boxed
// primitives, enum constants, byte arrays and the usual JDK values, and lists whose whole numbers are all Longs or all Integers.
// A list may also be a key of Trident.
func Encodings(value any) [][]byte {
	switch v := value.(type) {
	case nil:
		return [][]byte{{tagNull}}
	case bool:
		if v {
			return [][]byte{{tagTrue}}
		}
		return [][]byte{{tagFalse}}
	case string:
		return textEncodings(v)
	case json.Number:
		return numberEncodings(v)
	case []any:
		return listEncodings(v)
	}
	return nil
}

func integer(tag byte, n int64) []byte { return binary.AppendVarint([]byte{tag}, n) }

func appendString(dst []byte, text string) []byte {
	if len(text) <= maxASCII && !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return append(append(dst, tagASCII+byte(len(text))), text...)
	}
	return append(binary.AppendUvarint(append(dst, tagUTF8), uint64(len(text))), text...)
}

func textEncodings(text string) [][]byte {
	all := append([][]byte{appendString(nil, text)}, jdkEncodings(text)...)
	if runes := []rune(text); len(runes) == 1 && runes[0] <= math.MaxUint16 {
		all = append(all, integer(tagChar, int64(runes[0])))
	}
	if dot := strings.LastIndexByte(text, '.'); dot > 0 {
		all = append(all, appendString(appendString([]byte{tagEnum}, text[:dot]), text[dot+1:]))
	}
	if digits, prefixed := strings.CutPrefix(text, "0x"); prefixed {
		if raw, err := hex.DecodeString(digits); err == nil {
			all = append(all, append(binary.AppendUvarint([]byte{tagPrimitives, 'B'}, uint64(len(raw))), raw...))
		}
	}
	return all
}

// numberEncodings begins with the Long and the Integer, if the number fits them.
func numberEncodings(number json.Number) (all [][]byte) {
	for i, tag := range []byte{tagLong, tagInt, tagShort, tagByte} {
		if n, err := strconv.ParseInt(string(number), 10, 64>>i); err == nil {
			all = append(all, integer(tag, n))
		}
	}
	if f, err := number.Float64(); err == nil {
		all = append(all, binary.LittleEndian.AppendUint64([]byte{tagDouble}, math.Float64bits(f)),
			binary.LittleEndian.AppendUint32([]byte{tagFloat}, math.Float32bits(float32(f))))
	}
	return all
}

func listEncodings(list []any) (all [][]byte) {
	var wide, narrow [][]byte
	for _, element := range list {
		ways := Encodings(element)
		if ways == nil {
			return nil
		}
		if wide = append(wide, ways[0]); ways[0][0] == tagLong && ways[1][0] == tagInt {
			ways = ways[1:]
		}
		narrow = append(narrow, ways[0])
	}
	for number, c := range containers() {
		if c.kind != List {
			continue
		}
		for _, elements := range [][]byte{slices.Concat(wide...), slices.Concat(narrow...)} {
			all = append(all, append(binary.AppendUvarint([]byte{tagContainer, byte(number)}, uint64(len(list))), elements...))
		}
	}
	return append(all, tridentKey(wide), tridentKey(narrow))
}
