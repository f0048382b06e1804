// SPDX-License-Identifier: Apache-2.0

// This file encodes and decodes the payloads of znodes and blobs. format.go describes their formats.

package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

// listingReserve is the znode.Reserve of a list of Thrift entries, in bytes. It holds the ten errors that Storm keeps of a component.
const listingReserve = 16 << 20

// limitOf returns the limit for a kind of entry.
func limitOf(value thrift.TStruct) znode.Limit {
	switch value.(type) {
	case *storm.NimbusSummary, *versionedSummary, *storm.ProfileRequest, *storm.PrivateWorkerKey:
		return znode.Limit{Most: 32 << 10}
	case *storm.SupervisorInfo: // Every port may be a slot, and in use.
		return znode.Limit{Most: 2 << 20, Ratio: 32}
	case *storm.ErrorInfo: // The trace of a stack overflow is very repetitive.
		return znode.Limit{Most: 1 << 20}
	case *storm.StormBase, *storm.Credentials, *storm.LogConfig: // Their content has come in requests to Nimbus.
		return znode.Limit{Most: 16 << 20, Ratio: znode.UsualRatio}
	case *storm.Assignment: // An executor takes about 120 bytes.
		return znode.Limit{Most: znode.MaxPayload, Ratio: znode.UsualRatio}
	default: // Blobs and statistics are decoded one at a time, and may rightly repeat themselves.
		return znode.Limit{Most: znode.MaxPayload}
	}
}

// Pack compresses the content of a znode or a blob.
func Pack(plain []byte) ([]byte, error) { return znode.Pack(plain) }

// Unpack decompresses gzip or Zstd. Bytes that are neither, are truncated or expand beyond 64 MiB are an error.
func Unpack(packed []byte) ([]byte, error) { return znode.Unpack(packed) }

// UnpackStruct is Unpack for a Thrift struct in any [Format].
func UnpackStruct(data []byte) ([]byte, error) { return znode.UnpackStruct(data, znode.MaxPayload) }

// DecodeConf reads the conf of a topology from the bytes of its blob.
func DecodeConf(data []byte) (config.Conf, error) {
	text, err := Unpack(data)
	if err != nil {
		return nil, fmt.Errorf("decode conf: %w", err)
	}
	conf, err := config.ParseJSON(text)
	if err != nil {
		return nil, fmt.Errorf("decode conf: %w", err)
	}
	return conf, nil
}

// Encode is [Format.Encode] for gzip.
func Encode(ctx context.Context, value thrift.TStruct) ([]byte, error) {
	return Gzip.Encode(ctx, value)
}

// Decode fills a struct from the bytes of a znode or a blob. Bytes that UnpackStruct refuses, that expand beyond the limit of their kind or
// that hold another struct are an error.
func Decode(ctx context.Context, data []byte, value thrift.TStruct) error {
	return decodeListed(ctx, data, value, nil)
}

// decodeListed is Decode for one of several entries that are kept together.
func decodeListed(ctx context.Context, data []byte, value thrift.TStruct, reserve *znode.Reserve) error {
	var plain []byte
	err := reserve.Decode(len(data), limitOf(value), func(limit int) (_ int, err error) {
		plain, err = znode.UnpackStruct(data, limit)
		return len(plain), err
	})
	if fault, isFault := value.(*storm.ErrorInfo); isFault && errors.Is(err, znode.ErrExpands) {
		// Its time, host and port follow the text, so they are lost.
		*fault = storm.ErrorInfo{Error: "an error of more than 1 MiB was reported; the worker.log has it"}
		return nil
	}
	if err != nil {
		return fmt.Errorf("decode %T: %w", value, err)
	}
	buffer := &thrift.TMemoryBuffer{Buffer: bytes.NewBuffer(plain)}
	config := &thrift.TConfiguration{MaxMessageSize: int32(len(plain))}
	if err := value.Read(ctx, thrift.NewTBinaryProtocolConf(buffer, config)); err != nil {
		return fmt.Errorf("decode %T: %w", value, err)
	}
	return nil
}
