// SPDX-License-Identifier: Apache-2.0

// This file stores the small files of this package. Each consists of a line with the XXH64 of the rest in hexadecimal, followed
// by JSON.

package mirror

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/cespare/xxhash/v2"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/regularfile"
)

const (
	// labelFile lies beside a journal, on the active gateway and on the standby.
	labelFile   = "mirror"
	fileVersion = 1
)

// label says of which item a journal holds a part. Source is set only on a standby, and is the disk from which the item came.
type label struct {
	Ref    Ref    `json:"ref"`
	Source string `json:"source,omitempty"`
}

type versioned[T any] struct {
	Version int `json:"version"`
	Content T   `json:"content"`
}

func checkLine(text []byte) []byte { return fmt.Appendf(nil, "%016x\n", xxhash.Sum64(text)) }

func writeFile[T any](path string, content T) error {
	text, err := json.Marshal(versioned[T]{fileVersion, content})
	if err != nil {
		return err
	}
	return atomicfile.Write(path, path+".tmp", 0o600, append(checkLine(text), text...))
}

func readFile[T any](path string) (none T, _ error) {
	whole, err := regularfile.ReadFile(path)
	if err != nil {
		return none, err
	}
	var file versioned[T]
	_, text, _ := bytes.Cut(whole, []byte("\n"))
	if !bytes.HasPrefix(whole, checkLine(text)) || json.Unmarshal(text, &file) != nil || file.Version != fileVersion {
		return none, fmt.Errorf("%s is damaged or of a newer gust", path)
	}
	return file.Content, nil
}

// LogID returns the Ref.ID under which the journal in dir was last mirrored, or "" if that is not known.
func LogID(dir string) string {
	l, _ := readFile[label](filepath.Join(dir, labelFile)) // the label is empty after an error
	return l.Ref.ID
}

// Promoted reports whether the journal in dir was a mirror, and has not been opened as the gateway's own since.
func Promoted(dir string) bool {
	l, _ := readFile[label](filepath.Join(dir, labelFile)) // the label is empty after an error
	return l.Source != ""
}
