// SPDX-License-Identifier: Apache-2.0

package frame

// This file writes frames.

import (
	"encoding/binary"
	"math"
	"math/big"
	"unicode/utf8"

	"github.com/gust-stream/gust/multilang/codec"
)

const (
	// HeaderSize is the number of bytes in front of a frame's value.
	HeaderSize = 5
	// MaxItems limits the items of a frame, since a decoded item takes far more memory than an encoded one.
	MaxItems = 2048

	marker = 0xC6
	// maxDepth is the nesting that codec allows.
	maxDepth = 512
	// Integers beyond 32 bits are written as digits of 15 bits, the least significant first.
	digitBits = 15
	digitMask = 1<<digitBits - 1
)

// The type codes of marshal. Tuple, List and Bytes are followed by a length.
const (
	Tuple     = '('
	List      = '['
	Bytes     = 's'
	codeNone  = 'N'
	codeTrue  = 'T'
	codeFalse = 'F'
	codeInt   = 'i'
	codeLong  = 'l'
	codeFloat = 'g'
	codeText  = 'u'
	codeDict  = '{'
	codeEnd   = '0'
)

// Builder appends frames that end in a list whose length is not known in advance. The zero value has no open frame.
type Builder struct {
	open        bool
	start, list int // offsets of the frame and of its list
	// Count is the number of elements that the caller has appended to the list.
	Count int
}

// Begin ends any open frame and starts another. head is the part of its value that precedes the list.
func (b *Builder) Begin(dst, head []byte) []byte {
	b.End(dst)
	*b = Builder{open: true, start: len(dst), list: len(dst) + HeaderSize + len(head)}
	return AppendLength(append(append(dst, marker, 0, 0, 0, 0), head...), List, 0)
}

// Open reports whether a frame has been begun and not ended.
func (b *Builder) Open() bool { return b.open }

// End completes the open frame, if there is one. It extends to the end of dst.
func (b *Builder) End(dst []byte) {
	if b.open {
		b.open = false
		binary.BigEndian.PutUint32(dst[b.start+1:], uint32(len(dst)-b.start-HeaderSize))
		binary.LittleEndian.PutUint32(dst[b.list+1:], uint32(b.Count))
	}
}

// AppendLength appends a type code and a length.
func AppendLength(dst []byte, code byte, n int) []byte {
	return binary.LittleEndian.AppendUint32(append(dst, code), uint32(n))
}

// AppendInt appends an integer.
func AppendInt(dst []byte, n int64) []byte {
	if n == int64(int32(n)) {
		return AppendLength(dst, codeInt, int(n))
	}
	magnitude, sign := uint64(n), 1
	if n < 0 {
		magnitude, sign = -magnitude, -1
	}
	digits := 0
	for rest := magnitude; rest > 0; rest >>= digitBits {
		digits++
	}
	dst = AppendLength(dst, codeLong, sign*digits)
	for ; magnitude > 0; magnitude >>= digitBits {
		dst = binary.LittleEndian.AppendUint16(dst, uint16(magnitude&digitMask))
	}
	return dst
}

// Append appends a value. It refuses the values that JSON refuses, and the caller must then discard what was appended.
func Append(dst []byte, v any) ([]byte, error) { return appendValue(dst, v, 0) }

// AppendList appends a tuple's values.
func AppendList(dst []byte, values []any) ([]byte, error) { return appendList(dst, values, 0) }

func appendValue(dst []byte, v any, depth int) ([]byte, error) {
	switch v := v.(type) {
	case nil:
		return append(dst, codeNone), nil
	case string:
		return appendString(dst, v)
	case int64:
		return AppendInt(dst, v), nil
	case int32:
		return AppendInt(dst, int64(v)), nil
	case int:
		return AppendInt(dst, int64(v)), nil
	case float64:
		return binary.LittleEndian.AppendUint64(append(dst, codeFloat), math.Float64bits(v)), nil
	case bool:
		if v {
			return append(dst, codeTrue), nil
		}
		return append(dst, codeFalse), nil
	case []any:
		return appendList(dst, v, depth+1)
	case map[string]any:
		return appendDict(dst, v, depth+1)
	case *big.Int:
		if v != nil {
			return appendBig(dst, v), nil
		}
	}
	plain, err := throughJSON(v)
	if err != nil {
		return dst, err
	}
	return appendValue(dst, plain, depth)
}

// throughJSON returns what JSON makes of a value. It defines the meaning of all rare values.
func throughJSON(v any) (any, error) {
	text, err := codec.Append(nil, codec.JSON, v)
	if err != nil {
		return nil, err
	}
	return codec.Decode(text, codec.JSON)
}

func appendString(dst []byte, s string) ([]byte, error) {
	if !utf8.ValidString(s) { // it may have surrogates, which marshal reads as WTF-8 too
		plain, err := throughJSON(s)
		if err != nil {
			return dst, err
		}
		s, _ = plain.(string)
	}
	return append(AppendLength(dst, codeText, len(s)), s...), nil
}

func tooDeep() error {
	return &codec.UnwritableError{Format: codec.JSON, Reason: "lists and maps that are nested too deeply"}
}

func appendList(dst []byte, list []any, depth int) (_ []byte, err error) {
	if depth > maxDepth {
		return dst, tooDeep()
	}
	dst = AppendLength(dst, List, len(list))
	for _, v := range list {
		if dst, err = appendValue(dst, v, depth); err != nil {
			return dst, err
		}
	}
	return dst, nil
}

func appendDict(dst []byte, m map[string]any, depth int) (_ []byte, err error) {
	if depth > maxDepth {
		return dst, tooDeep()
	}
	dst = append(dst, codeDict)
	for key, v := range m {
		if dst, err = appendString(dst, key); err != nil {
			return dst, err
		}
		if dst, err = appendValue(dst, v, depth); err != nil {
			return dst, err
		}
	}
	return append(dst, codeEnd), nil
}

func appendBig(dst []byte, n *big.Int) []byte {
	magnitude := new(big.Int).Abs(n)
	digits := (magnitude.BitLen() + digitBits - 1) / digitBits
	dst = AppendLength(dst, codeLong, n.Sign()*digits)
	for i := range digits {
		var digit uint16
		for bit := range digitBits {
			digit |= uint16(magnitude.Bit(i*digitBits+bit)) << bit
		}
		dst = binary.LittleEndian.AppendUint16(dst, digit)
	}
	return dst
}
