// SPDX-License-Identifier: Apache-2.0

// This file reads text files as editors and shells save them.

package pyenv

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/format/textfile"
)

// maxText limits the size of a requirements file, together with those that it includes. One with hashes for a thousand packages is smaller.
const maxText = 8 << 20

// ReadText reads a file in UTF-8 or UTF-16. The result has no byte order mark, and its lines end with a line feed.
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
	if len(data) > maxText {
		return "", fmt.Errorf("%s is larger than %d MiB", file, maxText>>20)
	}
	text := string(textfile.UTF8(data))
	if strings.ContainsRune(text, 0) {
		return "", fmt.Errorf("%s is not a text file; save it as UTF-8", file)
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), nil
}
