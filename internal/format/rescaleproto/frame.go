// SPDX-License-Identifier: Apache-2.0

// This file encodes frames. A frame is one byte for its kind, the task and the length of the body as little-endian u32, and the body.

package rescaleproto

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
)

const (
	// Flag is the argument with which the program is started.
	Flag = "--rescale-stage"
	// Descriptor is the file descriptor to which the program writes.
	Descriptor = 3
	// Version is that of the protocol.
	Version = 1
	// BatchBytes is the size at which a batch should be sent.
	BatchBytes = 64 << 10

	// maxBody has room for a batch that ends with the largest entry.
	maxBody    = 66 << 20
	headerSize = 9
)

// Kind says what a frame contains.
type Kind byte

// The kinds of frames. The body of Begin is a Request in JSON, End has none, and that of the others is a batch of puts.
const (
	Begin Kind = iota + 1
	Survey
	Route
	Entries
	End
)

// Request names a stage, the number of tasks that wrote its state, and the number that the program must have.
type Request struct {
	Version int    `json:"version"`
	Stage   string `json:"stage"`
	From    int    `json:"from"`
	To      int    `json:"to"`
	// Renamed has the new name of each stage that has one. Stage is a new name.
	Renamed map[string]string `json:"renamed,omitempty"`
}

// Frame is one message. Task is the index of an old task in Survey and Route, and of a new one in Entries.
type Frame struct {
	Kind Kind
	Task int
	Body []byte
}

// Writer writes frames. It is safe for concurrent use.
type Writer struct {
	mu sync.Mutex
	to io.Writer
}

// NewWriter returns a Writer that writes to w.
func NewWriter(w io.Writer) *Writer { return &Writer{to: w} }

// Write writes a frame.
func (w *Writer) Write(f Frame) error {
	header := [headerSize]byte{byte(f.Kind)}
	binary.LittleEndian.PutUint32(header[1:], uint32(f.Task))
	binary.LittleEndian.PutUint32(header[5:], uint32(len(f.Body)))
	w.mu.Lock()
	defer w.mu.Unlock()
	_, err := w.to.Write(header[:])
	if err == nil && len(f.Body) > 0 {
		_, err = w.to.Write(f.Body)
	}
	return err
}

// Read reads a frame whose task is below tasks. The stream must not end before End, so it never returns io.EOF.
func Read(r io.Reader, tasks int) (Frame, error) {
	var header [headerSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return Frame{}, cutShort(err)
	}
	f := Frame{Kind: Kind(header[0]), Task: int(binary.LittleEndian.Uint32(header[1:]))}
	length := binary.LittleEndian.Uint32(header[5:])
	if f.Kind < Begin || f.Kind > End || f.Task >= tasks || length > maxBody {
		return Frame{}, fmt.Errorf("malformed frame of kind %d with %d bytes for task %d of %d", f.Kind, length, f.Task, tasks)
	}
	f.Body = make([]byte, length)
	if _, err := io.ReadFull(r, f.Body); err != nil {
		return Frame{}, cutShort(err)
	}
	return f, nil
}

func cutShort(err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("read a frame: %w", err)
}
