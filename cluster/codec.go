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

// maxError bounds a decoded component error in bytes. It is lower than the general limit, because workers write these errors and Nimbus
// reads those of all topologies periodically.
const maxError = 1 << 20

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

// Decode fills a struct from the bytes of a znode or a blob. Bytes that UnpackStruct refuses or that hold another struct are an error.
func Decode(ctx context.Context, data []byte, value thrift.TStruct) error {
	limit := znode.MaxPayload
	fault, isFault := value.(*storm.ErrorInfo)
	if isFault {
		limit = maxError
	}
	plain, err := znode.UnpackStruct(data, limit)
	if isFault && errors.Is(err, znode.ErrExpands) { // its time, host and port follow the text, so they are lost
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
