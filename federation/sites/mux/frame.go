// SPDX-License-Identifier: Apache-2.0

// This file encodes and compresses frames. A frame's header is a u8 kind, a u32 stream id and a u32 number, all big-endian.
// In data and packed frames, the number is the length of the payload that follows.

package mux

import (
	"encoding/binary"
	"fmt"

	"github.com/klauspost/compress/zstd"
)

const (
	openFrame   = 1 + iota // opens a stream; the caller's streams have odd ids
	dataFrame              // carries at most maxPayload bytes
	packedFrame            // like dataFrame, but compressed as one zstd frame
	creditFrame            // allows number more bytes to be sent
	closeFrame             // closes both directions of a stream
)

const (
	headSize = 9
	// maxPayload is the most that a stream sends in one turn. With its header, it fills four TLS records.
	maxPayload = 64<<10 - headSize
	// minPacked is the size below which compression is not attempted.
	minPacked = 128
)

type head struct {
	kind           byte
	stream, number uint32
}

func headOf(b []byte) head {
	return head{b[0], binary.BigEndian.Uint32(b[1:]), binary.BigEndian.Uint32(b[5:])}
}

func (h head) appendTo(b []byte) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(append(b, h.kind), h.stream), h.number)
}

// packer compresses each frame separately, so that the size of one stream's frames reveals nothing about the content of
// another stream.
type packer struct {
	encoder     *zstd.Encoder
	out, packed []byte
}

// pack returns the frames with each payload compressed if that makes it shorter. The result is valid until the next call.
func (p *packer) pack(frames []byte) (_ []byte, err error) {
	if p.encoder == nil {
		p.encoder, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
			zstd.WithWindowSize(64<<10), zstd.WithEncoderCRC(false))
		if err != nil {
			return nil, fmt.Errorf("compress: %w", err)
		}
	}
	p.out = p.out[:0]
	for len(frames) > 0 {
		h, body := headOf(frames), []byte(nil)
		frames = frames[headSize:]
		if h.kind == dataFrame {
			body, frames = frames[:h.number], frames[h.number:]
		}
		if len(body) >= minPacked {
			p.packed = p.encoder.EncodeAll(body, p.packed[:0])
			if len(p.packed) < len(body) {
				h.kind, h.number, body = packedFrame, uint32(len(p.packed)), p.packed
			}
		}
		p.out = append(h.appendTo(p.out), body...)
	}
	return p.out, nil
}

// unpacker allocates nothing until its first use, and then a fixed amount, whatever size a frame claims.
type unpacker struct {
	decoder *zstd.Decoder
	space   []byte
}

func (u *unpacker) unpack(packed []byte) (body []byte, err error) {
	if u.decoder == nil {
		u.space = make([]byte, 0, maxPayload)
		u.decoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1),
			zstd.WithDecoderMaxMemory(128<<10), zstd.WithDecodeAllCapLimit(true))
	}
	if err == nil {
		body, err = u.decoder.DecodeAll(packed, u.space)
	}
	if err != nil {
		return nil, fmt.Errorf("decompress a frame: %w", err)
	}
	return body, nil
}
