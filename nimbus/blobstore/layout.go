// SPDX-License-Identifier: Apache-2.0

// This file defines which keys are valid and where their files are stored.

package blobstore

import (
	"fmt"
	"path/filepath"
	"strconv"
	"unicode"
	"unicode/utf8"

	"github.com/gust-stream/gust/internal/format/javacompat"
)

const (
	buckets    = 1024
	dataPrefix = "data_"
	metaPrefix = "meta_"
	fileName   = "data" // for both data and metadata
	tempSuffix = ".tmp"
)

// maxKey is the maximum length of a key in bytes. The prefixed key is a directory name, which is limited to 255 bytes.
const maxKey = 255 - len(dataPrefix)

// CheckKey returns ErrBadKey unless key is valid as a file name, as a znode name and in Storm. Storm allows letters, digits, space,
// tab, '.', '_' and '-', but a znode name cannot contain a tab or a character above U+FFFF.
func CheckKey(key string) error {
	if key == "" || key == "." || key == ".." || !utf8.ValidString(key) {
		return fmt.Errorf("%w: %q", ErrBadKey, key)
	}
	if len(key) > maxKey {
		return fmt.Errorf("%w: it has %d bytes, more than %d", ErrBadKey, len(key), maxKey)
	}
	for _, r := range key {
		word := (unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r)) && r <= '\uffff'
		if !word && r != ' ' && r != '.' && r != '_' && r != '-' {
			return fmt.Errorf("%w: %q", ErrBadKey, key)
		}
	}
	return nil
}

// bucket returns the number of the top-level directory of a prefixed key.
func bucket(prefixed string) int {
	absolute := int64(int32(javacompat.Hash(prefixed)))
	if absolute < 0 {
		absolute = -absolute
	}
	return int(absolute % buckets)
}

// blobDir returns the directory that holds the file of a prefixed key.
func (s *Store) blobDir(prefix, key string) string {
	return filepath.Join(s.dir, strconv.Itoa(bucket(prefix+key)), prefix+key)
}
