// SPDX-License-Identifier: Apache-2.0

// This file reads text files as editors and shells save them.

package pyenv

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf16"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// maxText limits the size of a requirements file, together with those that it includes. One with hashes for a thousand packages is smaller.
const maxText = 8 << 20

// ReadText reads a file in UTF-8, or in UTF-16 with a byte order mark. The result has no such mark, and its lines end with a line feed.
func ReadText(file string) (string, error) {
	in, err := regularfile.OpenFile(file, os.O_RDONLY, 0)
	if err != nil {
		return "", err
	}
	defer in.Close() //nolint:errcheck // only read
	data, err := io.ReadAll(io.LimitReader(in, maxText+1))
	if err != nil {
		return "", err
	}
	text := string(data)
	switch {
	case len(data) > maxText:
		return "", fmt.Errorf("%s is larger than %d MiB", file, maxText>>20)
	case bytes.HasPrefix(data, []byte{0xff, 0xfe}):
		text = fromUTF16(data, binary.LittleEndian)
	case bytes.HasPrefix(data, []byte{0xfe, 0xff}):
		text = fromUTF16(data, binary.BigEndian)
	}
	if strings.ContainsRune(text, 0) {
		return "", fmt.Errorf("%s is not a text file; save it as UTF-8", file)
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.TrimPrefix(text, "\ufeff")), nil
}

func fromUTF16(data []byte, order binary.ByteOrder) string {
	units := make([]uint16, len(data)/2)
	for i := range units {
		units[i] = order.Uint16(data[2*i:])
	}
	return string(utf16.Decode(units))
}
