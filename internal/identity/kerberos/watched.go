// SPDX-License-Identifier: Apache-2.0

// This file keeps the content of a keytab or a ticket cache up to date.

package kerberos

import (
	"fmt"

	"github.com/gust-stream/gust/internal/disk/filecache"
	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// watched is the parsed content of a file. Get returns the same pointer for as long as the content stays the same.
type watched[T any] struct {
	*filecache.Value[*T]

	path string
}

func watch[T any](path string, parse func([]byte) (*T, error)) *watched[T] {
	read := func(path string) ([]byte, error) { return regularfile.ReadAtMost(path, maxFileBytes) }
	return &watched[T]{path: path, Value: filecache.Parsed(path, read, func(data []byte) (*T, error) {
		value, err := parse(data)
		if err != nil {
			return nil, fmt.Errorf("%s %w", path, err)
		}
		return value, nil
	})}
}
