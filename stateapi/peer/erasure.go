// SPDX-License-Identifier: Apache-2.0

// This file defines the format of a stripe's pieces. A snapshot is cut into rows of k blocks, and Reed-Solomon coding adds the parity
// blocks. Piece i consists of block i of every row, each with a checksum. The blocks of the last row are as short as possible. Only one row
// is in memory at a time.

package peer

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/klauspost/reedsolomon"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// blockSize is the size of a block without its checksum, in all rows but the last. It is part of the disk format.
const blockSize = 256<<10 - crc32.Size

// rowsOf returns into how many rows a stripe's snapshot is cut. A row is k blocks of the snapshot, which are coded together.
func rowsOf(s replica.Stripe) int64 {
	row := int64(s.Data) * blockSize
	return (s.Bytes + row - 1) / row
}

// rowBytes returns how many bytes of the snapshot a row holds: k whole blocks, or the remainder for the last row.
func rowBytes(s replica.Stripe, row int64) int {
	whole := int64(s.Data) * blockSize
	return int(min(whole, s.Bytes-row*whole))
}

// blockAt returns the offset and the size, including the checksum, of a row's block within a piece.
func blockAt(s replica.Stripe, row int64) (offset int64, size int) {
	return row * (blockSize + crc32.Size), (rowBytes(s, row)+s.Data-1)/s.Data + crc32.Size
}

// pieceBytes returns the size of each of a stripe's pieces, including the checksums of its blocks.
func pieceBytes(s replica.Stripe) int64 {
	if !s.Coded() || s.Bytes == 0 {
		return s.Bytes
	}
	offset, size := blockAt(s, rowsOf(s)-1)
	return offset + int64(size)
}

// blockSum returns the checksum of a block. It also covers the block's stripe, piece and row, because an intact block from another position
// would decode to garbage.
func blockSum(id uint64, index int, row int64, block []byte) uint32 {
	var place []byte
	for _, n := range []uint64{id, uint64(index), uint64(row)} {
		place = binary.LittleEndian.AppendUint64(place, n)
	}
	return crc32.Update(sum(place), crc32.MakeTable(crc32.Castagnoli), block)
}

// checkBlock verifies a stored block and returns it without its checksum. It returns stateapi.ErrCorrupt if the size or the checksum is
// wrong.
func checkBlock(s replica.Stripe, index int, row int64, stored []byte) ([]byte, error) {
	_, size := blockAt(s, row)
	end := size - crc32.Size
	if len(stored) != size || binary.LittleEndian.Uint32(stored[end:]) != blockSum(s.ID, index, row, stored[:end]) {
		return nil, fmt.Errorf("row %d of piece %d: %w", row, index, stateapi.ErrCorrupt)
	}
	return stored[:end], nil
}

func codeOf(s replica.Stripe) (reedsolomon.Encoder, error) {
	// One goroutine for each encoder is enough, because several shards are already coded in parallel.
	return reedsolomon.New(s.Data, s.Pieces-s.Data, reedsolomon.WithMaxGoroutines(1))
}

// striper erasure-codes the images of a shard as they are exported. It cuts them into rows of k blocks, adds the parity blocks, and passes
// each block to send with the index of its piece.
type striper struct {
	stripe replica.Stripe // the new stripe; its Bytes counts what has been coded so far
	code   reedsolomon.Encoder
	send   func(index int, stored []byte) error // sends a block of piece index; it must not retain the bytes
	rest   []byte                               // the snapshot's bytes that do not fill a row yet
	blocks [][]byte
}

func newStriper(s replica.Stripe, send func(index int, stored []byte) error) (*striper, error) {
	code, err := codeOf(s)
	return &striper{stripe: s, code: code, send: send, blocks: make([][]byte, s.Pieces)}, err
}

// image adds an image, preceded by its length as in a base file, and codes and sends every row that is then full.
func (w *striper) image(image []byte) error {
	w.rest = appendImage(w.rest, image)
	left := w.rest
	for size := w.stripe.Data * blockSize; len(left) >= size; left = left[size:] {
		if err := w.row(left[:size]); err != nil {
			return err
		}
	}
	w.rest = w.rest[:copy(w.rest, left)]
	return nil
}

// flush codes and sends the bytes that are left at the end of the snapshot, if there are any, as a shorter last row.
func (w *striper) flush() error {
	if len(w.rest) == 0 {
		return nil
	}
	return w.row(w.rest)
}

func (w *striper) row(data []byte) error {
	if err := w.encode(data); err != nil {
		return fmt.Errorf("code a snapshot: %w", err)
	}
	w.stripe.Bytes += int64(len(data))
	for i, block := range w.blocks {
		if err := w.send(i, block); err != nil {
			return err
		}
	}
	return nil
}

// encode cuts one row's data into blocks, adds the parity blocks and the checksums, and leaves the result in w.blocks.
func (w *striper) encode(data []byte) error {
	// With k = 1 nothing is coded: every host gets the same bytes, which it uses as a base file.
	if !w.stripe.Coded() {
		w.blocks = slices.Repeat([][]byte{data}, len(w.blocks))
		return nil
	}
	size := (len(data) + w.stripe.Data - 1) / w.stripe.Data
	for i := range w.blocks {
		w.blocks[i] = slices.Grow(w.blocks[i][:0], size+crc32.Size)[:size]
		n := copy(w.blocks[i], data)
		clear(w.blocks[i][n:])
		data = data[n:]
	}
	if err := w.code.Encode(w.blocks); err != nil {
		return err
	}
	for i, block := range w.blocks {
		w.blocks[i] = binary.LittleEndian.AppendUint32(block, blockSum(w.stripe.ID, i, rowsOf(w.stripe), block))
	}
	return nil
}

// decodeRow returns a row's bytes of the snapshot. blocks holds the checked blocks by index, with nil for each missing block.
func decodeRow(code reedsolomon.Encoder, s replica.Stripe, row int64, blocks [][]byte) ([]byte, error) {
	if err := code.ReconstructData(blocks); err != nil {
		return nil, fmt.Errorf("decode row %d: %w", row, err)
	}
	return slices.Concat(blocks[:s.Data]...)[:rowBytes(s, row)], nil
}
