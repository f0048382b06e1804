// SPDX-License-Identifier: Apache-2.0

// The frames that a daemon and its host exchange.

package pluginhost

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
)

// maxFrame limits the JSON of a call or a reply, in bytes. Host.java has the same limit.
const maxFrame = 64 << 20

type call struct {
	ID      uint64 `json:"id"`
	Service string `json:"service"`
	Method  string `json:"method"`
	Body    any    `json:"body"`
}

type reply struct {
	ID    uint64          `json:"id"`
	Body  json.RawMessage `json:"body"`
	Error *string         `json:"error"`
}

func encodeCall(c call) ([]byte, error) {
	text, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encode a call of the %s: %w", c.Service, err)
	}
	if len(text) > maxFrame {
		return nil, fmt.Errorf("a call of the %s has %d bytes, and the limit is %d", c.Service, len(text), maxFrame)
	}
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...), nil
}

// readReply reads one frame. Its memory follows the bytes that arrive, not the announced length. If the pipe ends, the error wraps
// io.EOF or io.ErrUnexpectedEOF.
func readReply(in io.Reader) (reply, error) {
	var head [4]byte
	if _, err := io.ReadFull(in, head[:]); err != nil {
		return reply{}, fmt.Errorf("read a reply: %w", err)
	}
	length := binary.BigEndian.Uint32(head[:])
	if length > maxFrame {
		return reply{}, fmt.Errorf("a reply announces %d bytes, and the limit is %d", length, maxFrame)
	}
	var text bytes.Buffer
	if _, err := io.CopyN(&text, in, int64(length)); err != nil {
		return reply{}, fmt.Errorf("read a reply: %w", err)
	}
	var r reply
	if err := json.Unmarshal(text.Bytes(), &r); err != nil {
		return reply{}, fmt.Errorf("decode a reply: %w", err)
	}
	return r, nil
}
