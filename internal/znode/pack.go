// SPDX-License-Identifier: Apache-2.0

// This file compresses and decompresses payloads.

package znode

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"

	"github.com/gust-stream/gust/internal/format/zstdframe"
)

// MaxPayload bounds a decoded payload in bytes, so that a small node cannot expand without end. Most kinds of entry have a lower
// [Limit].
const MaxPayload = 64 << 20

// Pack compresses the content of a znode or a blob.
func Pack(plain []byte) ([]byte, error) {
	if len(plain) <= maxStored {
		return packStored(plain), nil
	}
	var packed bytes.Buffer
	zipper, err := gzip.NewWriterLevel(&packed, gzip.StatelessCompression) // the others clear a table of 1 MiB for each payload
	if err != nil {
		return nil, fmt.Errorf("pack: %w", err)
	}
	_, err = zipper.Write(plain)
	if err := errors.Join(err, zipper.Close()); err != nil {
		return nil, fmt.Errorf("pack: %w", err)
	}
	return packed.Bytes(), nil
}

// Unpack decompresses gzip or Zstd. Bytes that are neither, are cut short or expand beyond 64 MiB are an error.
func Unpack(packed []byte) ([]byte, error) { return UnpackLimit(packed, MaxPayload) }

// ErrExpands is wrapped by the error for a payload that decompresses to more than its limit.
var ErrExpands = errors.New("more than")

// UnpackLimit is Unpack with a limit of its own, in bytes.
func UnpackLimit(packed []byte, limit int) ([]byte, error) {
	if zstdframe.Is(packed) {
		return unpackZstd(packed, limit)
	}
	u := newUnzipper()
	defer u.release()
	plain, err := u.unzip(packed, limit)
	if err != nil || u.plain.Cap() > maxReused {
		return plain, err
	}
	return bytes.Clone(plain), nil
}

// unzippers holds idle values of *unzipper. Each has 40 KB of tables, and a large cluster's Nimbus unpacks a thousand payloads a second.
var unzippers sync.Pool //nolint:gochecknoglobals // a cache without visible state

// maxReused is the size in bytes up to which an unzipper keeps its output buffer.
const maxReused = 64 << 10

// unzipper is a gzip reader with its input and output.
type unzipper struct {
	packed bytes.Reader
	zipped gzip.Reader
	plain  bytes.Buffer
}

func newUnzipper() *unzipper {
	if u, ok := unzippers.Get().(*unzipper); ok {
		return u
	}
	return new(unzipper)
}

// unzip returns bytes that are valid until release.
func (u *unzipper) unzip(packed []byte, limit int) ([]byte, error) {
	u.packed.Reset(packed)
	if err := u.zipped.Reset(&u.packed); err != nil {
		return nil, fmt.Errorf("unpack: %w", err)
	}
	if _, err := u.plain.ReadFrom(io.LimitReader(&u.zipped, int64(limit)+1)); err != nil {
		return nil, fmt.Errorf("unpack: %w", err)
	}
	if u.plain.Len() > limit {
		return nil, fmt.Errorf("unpack: %w %d bytes", ErrExpands, limit)
	}
	return u.plain.Bytes(), nil
}

func (u *unzipper) release() {
	u.packed.Reset(nil)
	if u.plain.Reset(); u.plain.Cap() > maxReused {
		u.plain = bytes.Buffer{}
	}
	unzippers.Put(u)
}

func unpackZstd(packed []byte, limit int) ([]byte, error) {
	decoder := zstdframe.Decoder{Limit: limit}
	plain, err := decoder.Decode(packed)
	if errors.Is(err, zstdframe.ErrTooLarge) {
		return nil, fmt.Errorf("unpack: %w %d bytes", ErrExpands, limit)
	}
	if err != nil {
		return nil, fmt.Errorf("unpack: %w", err)
	}
	return plain, nil
}

// UnpackStruct is UnpackLimit for a Thrift struct, which may also be uncompressed. It then returns data itself.
func UnpackStruct(data []byte, limit int) ([]byte, error) {
	if !isPlainStruct(data) {
		return UnpackLimit(data, limit)
	}
	if len(data) > limit {
		return nil, fmt.Errorf("unpack: %w %d bytes", ErrExpands, limit)
	}
	return data, nil
}

// DecodeStruct passes the result of UnpackStruct to decode, which must keep no reference to it. That saves a copy.
func DecodeStruct[T any](data []byte, limit int, decode func(plain []byte) (T, error)) (decoded T, err error) {
	var plain []byte
	if isPlainStruct(data) || zstdframe.Is(data) {
		plain, err = UnpackStruct(data, limit)
	} else {
		u := newUnzipper()
		defer u.release()
		plain, err = u.unzip(data, limit)
	}
	if err != nil {
		return decoded, err
	}
	return decode(plain)
}

// isPlainStruct reports whether data looks like a struct in Thrift's binary protocol, which is the type of its first field, from 2 to 15,
// and ends with a zero. A struct without fields is that zero alone, so a file that a crash has left full of zeros is none.
func isPlainStruct(data []byte) bool {
	return len(data) > 0 && data[len(data)-1] == 0 && (len(data) == 1 || data[0] >= 2 && data[0] <= 15)
}

// maxStored is the size up to which compression saves too little to pay for the compressor's half megabyte of buffers. A supervisor's
// periodic registration is below it.
const maxStored = 512

// packStored returns a gzip stream (RFC 1952) that holds plain in one uncompressed block (RFC 1951, section 3.2.4).
func packStored(plain []byte) []byte {
	const header = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff" + "\x01" // no name, no time, unknown system; the final block, stored

	size := uint16(len(plain))
	packed := binary.LittleEndian.AppendUint16([]byte(header), size)
	packed = binary.LittleEndian.AppendUint16(packed, ^size)
	packed = append(packed, plain...)
	packed = binary.LittleEndian.AppendUint32(packed, crc32.ChecksumIEEE(plain))
	return binary.LittleEndian.AppendUint32(packed, uint32(size))
}
