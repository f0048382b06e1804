// SPDX-License-Identifier: Apache-2.0

package codec

// This file encodes numbers and strings. A byte or a boolean is one byte, other integers are varints, and floating-point numbers
// are their little-endian bits. A string is its length as a varint, followed by its bytes.

import (
	"encoding/binary"
	"reflect"
	"unsafe"
)

func scalarCoder(kind reflect.Kind) coder {
	c := map[reflect.Kind]func() coder{
		reflect.Bool: boolCoder, reflect.String: stringCoder,
		reflect.Int8: bytesCoder[uint8](1), reflect.Uint8: bytesCoder[uint8](1),
		reflect.Int: signedCoder[int], reflect.Int16: signedCoder[int16], reflect.Int32: signedCoder[int32], reflect.Int64: signedCoder[int64],
		reflect.Uint: unsignedCoder[uint], reflect.Uint16: unsignedCoder[uint16], reflect.Uint32: unsignedCoder[uint32],
		reflect.Uint64: unsignedCoder[uint64], reflect.Uintptr: unsignedCoder[uintptr],
		reflect.Float32: bytesCoder[uint32](1), reflect.Float64: bytesCoder[uint64](1),
		reflect.Complex64: bytesCoder[uint32](2), reflect.Complex128: bytesCoder[uint64](2),
	}[kind]()
	c.signature = kind.String()
	return c
}

// bytesCoder encodes a value that consists of count words, each with its least significant byte first.
func bytesCoder[W uint8 | uint32 | uint64](count int) func() coder {
	size := int(unsafe.Sizeof(W(0)))
	return func() coder {
		return coder{
			append: func(dst []byte, p unsafe.Pointer, _ level) ([]byte, error) {
				for _, word := range unsafe.Slice((*W)(p), count) {
					dst = binary.LittleEndian.AppendUint64(dst, uint64(word))[:len(dst)+size]
				}
				return dst, nil
			},
			decode: func(src []byte, p unsafe.Pointer, _ level) ([]byte, error) {
				if len(src) < count*size {
					return nil, ErrMalformed
				}
				for i := range count {
					var word [8]byte
					src = src[copy(word[:size], src):]
					unsafe.Slice((*W)(p), count)[i] = W(binary.LittleEndian.Uint64(word[:]))
				}
				return src, nil
			},
		}
	}
}

func signedCoder[N int | int16 | int32 | int64]() coder {
	return coder{
		append: func(dst []byte, p unsafe.Pointer, _ level) ([]byte, error) {
			return binary.AppendVarint(dst, int64(*(*N)(p))), nil
		},
		decode: func(src []byte, p unsafe.Pointer, _ level) ([]byte, error) {
			value, n := binary.Varint(src)
			if n <= 0 || int64(N(value)) != value {
				return nil, ErrMalformed
			}
			*(*N)(p) = N(value)
			return src[n:], nil
		},
	}
}

func unsignedCoder[N uint | uint16 | uint32 | uint64 | uintptr]() coder {
	return coder{
		append: func(dst []byte, p unsafe.Pointer, _ level) ([]byte, error) {
			return binary.AppendUvarint(dst, uint64(*(*N)(p))), nil
		},
		decode: func(src []byte, p unsafe.Pointer, _ level) ([]byte, error) {
			value, n := binary.Uvarint(src)
			if n <= 0 || uint64(N(value)) != value {
				return nil, ErrMalformed
			}
			*(*N)(p) = N(value)
			return src[n:], nil
		},
	}
}

func boolCoder() coder {
	return coder{
		append: func(dst []byte, p unsafe.Pointer, _ level) ([]byte, error) { return append(dst, *(*byte)(p)), nil },
		decode: func(src []byte, p unsafe.Pointer, _ level) ([]byte, error) {
			if len(src) == 0 || src[0] > 1 {
				return nil, ErrMalformed
			}
			*(*bool)(p) = src[0] == 1
			return src[1:], nil
		},
	}
}

func stringCoder() coder {
	return coder{
		append: func(dst []byte, p unsafe.Pointer, _ level) ([]byte, error) {
			return appendText(dst, *(*string)(p)), nil
		},
		decode: func(src []byte, p unsafe.Pointer, _ level) ([]byte, error) {
			text, rest, err := cutText(src)
			*(*string)(p) = string(text)
			return rest, err
		},
		indirect: func(p unsafe.Pointer, _ int) int { return len(*(*string)(p)) },
	}
}

func appendText[S string | []byte](dst []byte, text S) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

func cutText(src []byte) (text, rest []byte, err error) {
	length, n := binary.Uvarint(src)
	if n <= 0 || length > uint64(len(src)-n) {
		return nil, nil, ErrMalformed
	}
	end := n + int(length)
	return src[n:end], src[end:], nil
}
