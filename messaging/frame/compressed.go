// SPDX-License-Identifier: Apache-2.0

package frame

// This file expands the tuples that Storm 3 has compressed. The whole payload of such a Task frame is one Zstandard frame. Read as an
// ordinary tuple, its first bytes would name stream 6069 of task 40, so the two kinds are told apart without a flag.

import (
	"errors"
	"fmt"

	"github.com/gust-stream/gust/internal/format/zstdframe"
)

// Expander decompresses the payloads of Task frames. It is for one goroutine. The zero value leaves every payload as it is.
type Expander struct{ decoder zstdframe.Decoder }

// NewExpander returns an Expander for tuples of up to limit bytes. With a limit of 0 it leaves every payload as it is.
func NewExpander(limit int) Expander { return Expander{zstdframe.Decoder{Limit: limit}} }

// Expand returns the content of a compressed payload, and any other payload unchanged.
func (e *Expander) Expand(payload []byte) ([]byte, error) {
	if e.decoder.Limit <= 0 {
		return payload, nil
	}
	return e.expand(payload)
}

func (e *Expander) expand(payload []byte) ([]byte, error) {
	if !zstdframe.Is(payload) {
		return payload, nil
	}
	plain, err := e.decoder.Decode(payload)
	if errors.Is(err, zstdframe.ErrTooLarge) {
		return nil, fmt.Errorf("%w: a compressed tuple expands to more than %d bytes (topology.tuple.compression.max.decompressed.bytes)",
			ErrMalformed, e.decoder.Limit)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: compressed tuple: %w", ErrMalformed, err)
	}
	return plain, nil
}
