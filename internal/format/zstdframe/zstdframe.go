// SPDX-License-Identifier: Apache-2.0

// This file recognizes, decodes and encodes frames.

package zstdframe

import (
	"errors"
	"fmt"

	"github.com/klauspost/compress/zstd"
)

const magic = "\x28\xb5\x2f\xfd"

// maxWindow is the window of level 19, the highest that Storm allows. Storm compresses through a stream, so even its smallest frames
// announce the whole window of their level. The window is never allocated.
const maxWindow = 8 << 20

// ErrTooLarge reports a frame that decompresses to more than the limit.
var ErrTooLarge = errors.New("zstd frame expands beyond the limit")

// Is reports whether data begins with a frame.
func Is(data []byte) bool { return len(data) >= len(magic) && string(data[:len(magic)]) == magic }

// HeaderLen returns the offset of the first block in a result of Encode.
func HeaderLen(frame []byte) int {
	var header zstd.Header
	_ = header.Decode(frame) // Encode has written it
	return header.HeaderSize
}

// Decoder decompresses frames. It is for one goroutine, starts none, and needs no closing.
type Decoder struct {
	// Limit bounds a result in bytes. It must not change after the first call.
	Limit int

	zstd *zstd.Decoder
}

// Decode returns the content of the frames in data, in a new slice. It gives up once it has produced Limit or 8 MiB, whichever is more.
func (d *Decoder) Decode(data []byte) ([]byte, error) {
	if d.zstd == nil {
		decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
			zstd.WithDecoderMaxMemory(uint64(max(d.Limit, maxWindow))))
		if err != nil {
			return nil, fmt.Errorf("create zstd decoder: %w", err)
		}
		d.zstd = decoder
	}
	plain, err := d.zstd.DecodeAll(data, nil)
	if errors.Is(err, zstd.ErrDecoderSizeExceeded) || len(plain) > d.Limit {
		return nil, ErrTooLarge
	}
	if err != nil {
		return nil, fmt.Errorf("zstd: %w", err)
	}
	return plain, nil
}

// Encode returns plain as one frame with a checksum.
func Encode(plain []byte) ([]byte, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest),
		zstd.WithWindowSize(64<<10), zstd.WithLowerEncoderMem(true), zstd.WithZeroFrames(true))
	if err != nil {
		return nil, fmt.Errorf("create zstd encoder: %w", err)
	}
	return encoder.EncodeAll(plain, nil), nil
}
