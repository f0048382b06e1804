// SPDX-License-Identifier: Apache-2.0

// This file has the bytes. A frame is a u8 kind, a u32 stream and a u32 number, big-endian; in data and packed the number of bytes that follow.

package mux

import (
	"encoding/binary"
	"fmt"

	"github.com/klauspost/compress/zstd"
)

const (
	openFrame   = 1 + iota // the caller's streams are odd
	dataFrame              // at most a piece
	packedFrame            // the same as one frame of zstd
	creditFrame            // so many more bytes may be sent
	closeFrame             // of both directions
)

const (
	headSize = 9
	// piece is what a stream sends in one turn. With its head it fills four records of TLS.
	piece = 64<<10 - headSize
	// leastPacked is the size below which compression is not tried.
	leastPacked = 128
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

// packer compresses each frame by itself, so that the size of one stream's says nothing of another's content.
type packer struct {
	encoder     *zstd.Encoder
	out, packed []byte
}

// pack gives frames with their data compressed where that is shorter. They are valid until the next call.
func (p *packer) pack(frames []byte) (_ []byte, err error) {
	if p.encoder == nil {
		p.encoder, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
			zstd.WithWindowSize(64<<10), zstd.WithEncoderCRC(false))
		if err != nil {
			return nil, fmt.Errorf("compress: %w", err)
		}
	}
	for p.out = p.out[:0]; len(frames) > 0; {
		h, body := headOf(frames), []byte(nil)
		if frames = frames[headSize:]; h.kind == dataFrame {
			body, frames = frames[:h.number], frames[h.number:]
		}
		if len(body) >= leastPacked {
			if p.packed = p.encoder.EncodeAll(body, p.packed[:0]); len(p.packed) < len(body) {
				h.kind, h.number, body = packedFrame, uint32(len(p.packed)), p.packed
			}
		}
		p.out = append(h.appendTo(p.out), body...)
	}
	return p.out, nil
}

// unpacker takes no memory until it is used, and then the same whatever a frame claims.
type unpacker struct {
	decoder *zstd.Decoder
	space   []byte
}

func (u *unpacker) unpack(packed []byte) (body []byte, err error) {
	if u.decoder == nil {
		u.space = make([]byte, 0, piece)
		u.decoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(128<<10), zstd.WithDecodeAllCapLimit(true))
	}
	if err == nil {
		body, err = u.decoder.DecodeAll(packed, u.space)
	}
	if err != nil {
		return nil, fmt.Errorf("decompress a frame: %w", err)
	}
	return body, nil
}
