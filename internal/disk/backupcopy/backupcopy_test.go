// SPDX-License-Identifier: Apache-2.0

package backupcopy

import (
	"bytes"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// stored has the standard check value of CRC-32.
const stored = "id\xcb\xf4\x39\x26123456789"

var envelope = Envelope[uint32]{Identity: []byte("id"), Checksum: func(r io.Reader) (uint32, error) {
	data, err := io.ReadAll(r)
	return crc32.ChecksumIEEE(data), err
}}

// read returns the content of a backup copy, and whether it is intact.
func read(t *testing.T, file []byte) ([]byte, bool) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "copy")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	c := envelope.Open(path)
	if c == nil {
		return nil, false
	}
	defer c.Close()
	content, err := io.ReadAll(c.Content())
	return content, err == nil && c.Intact()
}

func TestFormat(t *testing.T) {
	var file bytes.Buffer
	if err := envelope.Write(&file, strings.NewReader("123456789")); err != nil || file.String() != stored {
		t.Fatalf("wrote %q: %v", file.String(), err)
	}
	if content, intact := read(t, file.Bytes()); !intact || string(content) != "123456789" {
		t.Fatalf("read %q, intact: %v", content, intact)
	}
}

func TestEveryTruncationAndFlippedBitIsNoticed(t *testing.T) {
	for at := range len(stored) {
		if _, intact := read(t, []byte(stored[:at])); intact {
			t.Errorf("the first %d bytes are accepted", at)
		}
		for bit := range 8 {
			file := []byte(stored)
			file[at] ^= 1 << bit
			if _, intact := read(t, file); intact {
				t.Errorf("bit %d of byte %d is not checked", bit, at)
			}
		}
	}
}

// FuzzOpen checks that only a file that Write can produce is accepted.
func FuzzOpen(f *testing.F) {
	f.Add([]byte(stored))
	f.Fuzz(func(t *testing.T, file []byte) {
		content, intact := read(t, file)
		var again bytes.Buffer
		if err := envelope.Write(&again, bytes.NewReader(content)); err != nil || intact != bytes.Equal(again.Bytes(), file) {
			t.Fatalf("%q, intact: %v, error: %v", file, intact, err)
		}
	})
}
