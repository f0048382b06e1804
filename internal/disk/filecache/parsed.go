// SPDX-License-Identifier: Apache-2.0

// This file caches the parsed content of one file.

package filecache

import "crypto/sha256"

// Parsed returns a Value that is parsed again only if the file's content differs. A pointer or a map in it therefore keeps its identity
// when the file is merely touched or read a second time.
func Parsed[T any](path string, read func(path string) ([]byte, error), parse func([]byte) (T, error)) *Value[T] {
	var last T
	var lastSum [sha256.Size]byte
	return New(func() (value T, err error) {
		data, err := read(path)
		if err != nil {
			return value, err
		}
		if sum := sha256.Sum256(data); sum != lastSum {
			if value, err = parse(data); err != nil {
				return value, err
			}
			last, lastSum = value, sum
		}
		return last, nil
	}, path)
}
