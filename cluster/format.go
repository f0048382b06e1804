// SPDX-License-Identifier: Apache-2.0

// This file chooses the format in which Thrift structs are written to znodes and blobs.
//
// Each Storm process reads and writes them through the class in storm.meta.serialization.delegate:
//
//	class                                  writes  reads               default of
//	GzipThriftSerializationDelegate        gzip    gzip                Storm 1 and 2
//	GzipBridgeThriftSerializationDelegate  gzip    gzip, plain
//	ZstdBridgeThriftSerializationDelegate  Zstd    Zstd, gzip, plain   Storm 3
//	ZstdThriftSerializationDelegate        Zstd    Zstd
//	ThriftSerializationDelegate            plain   plain
//
// gust reads all three formats, which differ in their first bytes. It writes gzip whenever the configured class reads it, even where
// Storm 3 would write Zstd, because only gzip reaches the workers of both Storm 2 and Storm 3. Conf blobs are gzip in every release.

package cluster

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/zstdframe"
	"github.com/gust-stream/gust/internal/znode"
)

// Format is the compression of the Thrift structs in znodes and blobs.
type Format uint8

// The formats. The zero value is gzip.
const (
	Gzip Format = iota
	Zstd
	Plain
)

// FormatOf returns the format to write in a cluster with the given conf.
func FormatOf(conf config.Conf) Format {
	switch class := conf.String(config.StormMetaSerializationDelegate, ""); {
	case strings.HasSuffix(class, "storm.serialization.ZstdThriftSerializationDelegate"):
		return Zstd
	case strings.HasSuffix(class, "storm.serialization.ThriftSerializationDelegate"):
		return Plain
	}
	return Gzip
}

// Encode returns a struct as the bytes of a znode or a blob. The result is within the ratio that Decode allows for its kind.
func (f Format) Encode(ctx context.Context, value thrift.TStruct) ([]byte, error) {
	plain := thrift.NewTMemoryBuffer()
	if err := value.Write(ctx, thrift.NewTBinaryProtocolConf(plain, nil)); err != nil {
		return nil, fmt.Errorf("encode %T: %w", value, err)
	}
	limit := limitOf(value)
	if plain.Len() > limit.Most && limit.Ratio > 0 {
		return nil, fmt.Errorf("encode %T: %d bytes, at most %d: %w", value, plain.Len(), limit.Most, znode.ErrTooLarge)
	}
	packed, err := f.pack(plain.Bytes())
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", value, err)
	}
	if limit.Ratio > 0 && plain.Len() > limit.For(len(packed)) { // It is so repetitive that readers would refuse it.
		packed = f.pad(packed, plain.Len()/limit.Ratio+1)
	}
	return packed, nil
}

func (f Format) pack(plain []byte) ([]byte, error) {
	switch f {
	case Zstd:
		return zstdframe.Encode(plain)
	case Plain:
		return plain, nil
	default:
		return Pack(plain)
	}
}

// pad adds at least n bytes that expand to nothing, in the form of empty blocks before the first one.
func (f Format) pad(packed []byte, n int) []byte {
	header := 10                    // of Pack, which writes no optional fields
	block := "\x00\x00\x00\xff\xff" // RFC 1951, section 3.2.4
	if f == Zstd {
		header = zstdframe.HeaderLen(packed)
		block = "\x00\x00\x00" // RFC 8878, section 3.1.1.2
	}
	return slices.Insert(packed, header, bytes.Repeat([]byte(block), n/len(block)+1)...)
}
