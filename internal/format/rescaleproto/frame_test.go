// SPDX-License-Identifier: Apache-2.0

// This file tests the frames.

package rescaleproto

import (
	"bytes"
	"errors"
	"io"
	"testing"
)

func TestFramesThatAreCutOrOutOfBoundsAreRefused(t *testing.T) {
	var stream bytes.Buffer
	if err := NewWriter(&stream).Write(Frame{Kind: Route, Task: 3, Body: []byte("body")}); err != nil {
		t.Fatal(err)
	}
	whole := stream.Bytes()
	if f, err := Read(bytes.NewReader(whole), 4); err != nil || f.Kind != Route || f.Task != 3 || string(f.Body) != "body" {
		t.Errorf("got %+v, %v", f, err)
	}
	for n := range whole {
		if _, err := Read(bytes.NewReader(whole[:n]), 4); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("after %d bytes: %v", n, err)
		}
	}
	for _, bad := range []string{string(whole), "\x09\x00\x00\x00\x00\x00\x00\x00\x00", "\x03\x00\x00\x00\x00\x00\x00\x00\x80"} {
		if _, err := Read(bytes.NewReader([]byte(bad)), 3); err == nil || errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte("\x03\x01\x00\x00\x00\x01\x00\x00\x00x"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if frame, err := Read(bytes.NewReader(data), 4); err == nil && (frame.Task >= 4 || len(frame.Body) > len(data)) {
			t.Errorf("got %+v", frame)
		}
	})
}
