// SPDX-License-Identifier: Apache-2.0

package mesh

// This file encodes and decodes the handshake.

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

const (
	magic   = "GUSTFLOW"
	version = 1
	// maxText limits each text of the handshake, in bytes.
	maxText = 1024
)

var errForeign = errors.New("the other end is not a worker of a dataflow")

// encodeTexts encodes a greeting or an answer.
func encodeTexts(texts ...string) []byte {
	dst := append([]byte(magic), version)
	for _, text := range texts {
		text = text[:min(len(text), maxText)]
		dst = append(binary.LittleEndian.AppendUint16(dst, uint16(len(text))), text...)
	}
	return dst
}

// readTexts decodes a greeting or an answer of n texts. It reads nothing beyond its end.
func readTexts(r io.Reader, n int) ([]string, error) {
	var head [len(magic) + 1]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	if string(head[:len(magic)]) != magic {
		return nil, errForeign
	}
	if got := head[len(magic)]; got != version {
		return nil, fmt.Errorf("the other end speaks version %d of the dataflow protocol, and this worker version %d", got, version)
	}
	texts := make([]string, n)
	for i := range texts {
		if _, err := io.ReadFull(r, head[:2]); err != nil {
			return nil, err
		}
		length := binary.LittleEndian.Uint16(head[:])
		if length > maxText {
			return nil, fmt.Errorf("the handshake has a text of %d bytes: %w", length, errForeign)
		}
		text := make([]byte, length)
		if _, err := io.ReadFull(r, text); err != nil {
			return nil, err
		}
		texts[i] = string(text)
	}
	return texts, nil
}
