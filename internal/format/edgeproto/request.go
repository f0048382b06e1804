// SPDX-License-Identifier: Apache-2.0

package edgeproto

// This file encodes and decodes the request and its answer.

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// Magic begins a request.
const Magic = "GUSTEDGE"

// maxText limits each text, in bytes.
const maxText = 1024

// Request names the task that the caller wants to read.
type Request struct {
	// Topology is the topology's id, Outbox a component, and Task an index among that component's tasks.
	Topology string `json:"topology"`
	Outbox   string `json:"outbox"`
	Task     int    `json:"task"`
}

// Ask sends a request, and returns an error unless it is accepted. It reads nothing beyond the answer.
func Ask(conn io.ReadWriter, r Request) error {
	text, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("encode the request for an edge: %w", err)
	}
	if _, err := conn.Write(appendText([]byte(Magic), string(text))); err != nil {
		return err
	}
	refusal, err := readText(conn)
	if err == nil && len(refusal) > 0 {
		return errors.New(string(refusal))
	}
	return err
}

// Read reads a request, and nothing beyond it.
func Read(conn io.Reader) (r Request, _ error) {
	var magic [len(Magic)]byte
	if _, err := io.ReadFull(conn, magic[:]); err != nil {
		return r, err
	}
	if string(magic[:]) != Magic {
		return r, errors.New("the caller is not a worker of a dataflow")
	}
	text, err := readText(conn)
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(text, &r); err != nil {
		return r, fmt.Errorf("decode the request for an edge: %w", err)
	}
	return r, nil
}

// Answer accepts a request if refusal is nil.
func Answer(conn io.Writer, refusal error) error {
	text := ""
	if refusal != nil {
		text = refusal.Error()
	}
	_, err := conn.Write(appendText(nil, text))
	return err
}

func appendText(dst []byte, text string) []byte {
	text = text[:min(len(text), maxText)]
	return append(binary.LittleEndian.AppendUint16(dst, uint16(len(text))), text...)
}

func readText(r io.Reader) ([]byte, error) {
	var length uint16
	if err := binary.Read(r, binary.LittleEndian, &length); err != nil {
		return nil, err
	}
	if length > maxText {
		return nil, fmt.Errorf("a text of %d bytes exceeds the limit of %d", length, maxText)
	}
	text := make([]byte, length)
	_, err := io.ReadFull(r, text)
	return text, err
}
