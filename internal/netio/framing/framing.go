// SPDX-License-Identifier: Apache-2.0

// This file encodes and decodes frames.

package framing

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// MaxHead and MaxBody limit the parts of a frame, in bytes.
const (
	MaxHead = 1 << 20
	MaxBody = 300 << 20
)

// These are the errors of a frame beyond those limits, and of a head that is not the expected JSON.
var (
	ErrTooLarge  = errors.New("the frame exceeds its limits")
	ErrMalformed = errors.New("head of a message")
)

// Write writes one frame.
func Write(w io.Writer, h any, body ...[]byte) error {
	size := 0
	for _, b := range body {
		size += len(b)
	}
	if err := WriteHead(w, h, size); err != nil {
		return err
	}
	for _, b := range body {
		if _, err := w.Write(b); err != nil {
			return err
		}
	}
	return nil
}

// WriteHead writes the part of a frame that precedes a body of the given size.
func WriteHead(w io.Writer, h any, size int) error {
	encoded, err := json.Marshal(h)
	if err != nil {
		return fmt.Errorf("encode a message: %w", err)
	}
	if len(encoded) > MaxHead || size > MaxBody {
		return fmt.Errorf("message of %d and %d bytes: %w", len(encoded), size, ErrTooLarge)
	}
	var lengths [8]byte
	binary.LittleEndian.PutUint32(lengths[:], uint32(len(encoded)))
	binary.LittleEndian.PutUint32(lengths[4:], uint32(size))
	if _, err := w.Write(lengths[:]); err != nil {
		return err
	}
	_, err = w.Write(encoded)
	return err
}

// Read reads one frame. It reads the body into spare if that is a suitable size. Its memory use grows with the bytes that have
// arrived, not with the announced length.
func Read[Head any](r io.Reader, spare []byte) (Head, []byte, error) {
	h, size, err := ReadHead[Head](r)
	if err != nil {
		return h, nil, err
	}
	body, err := ReadExactly(r, size, spare)
	return h, body, err
}

// ReadHead reads a frame up to its body, and returns the body's size.
func ReadHead[Head any](r io.Reader) (none Head, _ int, _ error) {
	var lengths [8]byte
	if _, err := io.ReadFull(r, lengths[:]); err != nil {
		return none, 0, err
	}
	headSize := binary.LittleEndian.Uint32(lengths[:])
	size := binary.LittleEndian.Uint32(lengths[4:])
	if headSize > MaxHead || size > MaxBody {
		return none, 0, fmt.Errorf("a message of %d and %d bytes is announced: %w", headSize, size, ErrTooLarge)
	}
	encoded, err := ReadExactly(r, int(headSize), nil)
	if err != nil {
		return none, 0, err
	}
	var h Head
	if err := json.Unmarshal(encoded, &h); err != nil {
		return none, 0, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return h, int(size), nil
}

// ReadExactly reads n bytes. It allocates a small buffer at once, and a large one as the bytes arrive.
func ReadExactly(r io.Reader, n int, spare []byte) ([]byte, error) {
	if n <= MaxHead || n <= cap(spare) {
		b := spare[:min(n, cap(spare))]
		if len(b) < n || cap(b) > 2*n { // a small body should not pin a large buffer
			b = make([]byte, n)
		}
		_, err := io.ReadFull(r, b)
		return b, err
	}
	b, err := io.ReadAll(io.LimitReader(r, int64(n)))
	if err == nil && len(b) < n {
		err = io.ErrUnexpectedEOF
	}
	return b, err
}
