// SPDX-License-Identifier: Apache-2.0

// This file defines the frames between the active gateway and a standby.

package mirror

import (
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/gust-stream/gust/internal/netio/framing"
)

// frameTimeout limits one frame or its answer.
const frameTimeout = 2 * time.Minute

// Ref identifies an item.
type Ref struct {
	// Kind selects the standby's Store. Name is unique within the kind.
	Kind string `json:"kind"`
	Name string `json:"name"`
	// ID changes whenever the item's content may no longer continue what was mirrored under this name.
	ID string `json:"id"`
}

// These are the operations of the frames that the active gateway sends. They must not change.
const (
	opItem   = "item"   // begins the stream of an item, and is answered when no earlier stream of that name is left
	opPing   = "ping"   // its Refs are gone; the answer's Refs are the mirrors that have no stream
	opLog    = "log"    // begins a journal at Start; the answer's End is the position from which to send
	opRecord = "record" // its body is the next record
	opSync   = "sync"   // its body, if any, is the note; it is answered when everything before it is durable
)

// header is the JSON header of a frame.
type header struct {
	Op    string `json:"op,omitempty"`
	Error string `json:"error,omitempty"`

	Ref  Ref   `json:"ref,omitzero"`
	Refs []Ref `json:"refs,omitempty"`

	// Start is the position before which no record is needed, and End the position after the last record.
	Start    uint64 `json:"start,omitempty"`
	End      uint64 `json:"end,omitempty"`
	Tag      uint64 `json:"tag,omitempty"`
	FileSize int64  `json:"file_size,omitempty"`
}

// receive reads one frame, and turns an error frame into an error.
func receive(in io.Reader) (header, []byte, error) {
	h, body, err := framing.Read[header](in, nil)
	if err == nil && h.Error != "" {
		err = fmt.Errorf("%.300s", h.Error)
	}
	return h, body, err
}

// roundTrip sends a frame without a body, and returns the answer.
func roundTrip(conn net.Conn, h header, limit time.Duration) (header, error) {
	if err := errors.Join(conn.SetDeadline(time.Now().Add(limit)), framing.Write(conn, h)); err != nil {
		return header{}, err
	}
	answer, _, err := receive(conn)
	return answer, err
}

// explain replaces the error of a write to a closed stream with the reason that the standby has left in that stream.
func explain(conn net.Conn, err error) error {
	if !errors.Is(err, io.ErrClosedPipe) || conn.SetReadDeadline(time.Now().Add(time.Second)) != nil {
		return err
	}
	if h, _, told := receive(conn); h.Error != "" {
		return told
	}
	return err
}

func unexpected(h header) error {
	return fmt.Errorf("unexpected frame %.20q in a mirror's stream", h.Op)
}
